#include "server/provider_keys.h"

#include "base/check.h"
#include "base/log.h"
#include "base/utf8.h"
#include "broker/cluster/small_file.h"
#include "cli/text_file.h"
#include "posix/network/web_request.h"
#include "posix/side_thread.h"
#include "sasl/jose.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::size_t kKeysCopyBytesMax = 2u << 20;
constexpr std::chrono::seconds kKeyFileInterval{10};
constexpr std::chrono::milliseconds kKeyFileSearchInterval{200};
constexpr std::chrono::milliseconds kKeySearchInterval{5000};  // anybody can send a token with an unknown key
constexpr std::chrono::seconds kMissedKeyMemory{2};            // for the logins that wait with the same token
constexpr std::size_t kWantedTokensMax = 10'000;
constexpr std::size_t kKeyRetrySecondsMax = 60;
constexpr std::size_t kFailuresPerWarning = 60;

}  // namespace

ProviderKeys::ProviderKeys(OauthConfig config, std::size_t number, std::string data_dir, env::Disk& disk)
    : config_(std::move(config)),
      data_dir_(std::move(data_dir)),
      copy_name_(number == 0 ? "oauth-keys" : fmt::format("oauth-keys-{}", number + 1)),
      disk_(disk),
      is_file_(config_.has_key_file()) {
  if (is_file_) {
    const auto taken = take(read({}));
    if (!taken) fatal(Reason::kUsage, fmt::format("--oauth-keys {}.", taken.error()));
    return;
  }
  const auto copy = broker::read_small_file(disk_, data_dir_, copy_name_, kKeysCopyBytesMax);
  if (!copy || !copy->text().starts_with(copy_heading())) return;
  has_copy_ = take(std::string(copy->text().substr(copy_heading().size()))).has_value();
  if (!has_copy_)
    log(LogLevel::kWarning, "{}/{} is damaged. Tokens need the provider's answer.", data_dir_, copy_name_);
}

void ProviderKeys::start() {
  thread_ = posix::start_side_thread("oauth-keys", [this](const std::stop_token& stop) { run(stop); });
}

void ProviderKeys::read_again() {
  const std::lock_guard lock(mutex_);
  is_due_ = true;
  woken_.notify_one();
}

Result<sasl::Token, sasl::TokenError> ProviderKeys::check_by(const sasl::TokenRules& rules,
                                                             std::string_view token, std::int64_t wall_ms) {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const sasl::KeySet> keys = keys_;
  lock.unlock();
  auto checked = sasl::check_jwt(token, *keys, rules, wall_ms);
  if (checked || checked.error().kind != sasl::TokenError::Kind::kUnknownKey) return checked;
  lock.lock();
  if (keys != keys_) return unexpected(sasl::TokenError{"", sasl::TokenError::Kind::kAwaitingKeys});
  return unexpected(search_key(token, std::move(checked.error())));
}

// With the mutex held.
sasl::TokenError ProviderKeys::search_key(std::string_view token, sasl::TokenError unknown) {
  using enum sasl::TokenError::Kind;
  const std::size_t hash = std::hash<std::string_view>()(token);
  if (missed_.contains(hash) && Clock::now() < missed_until_) return unknown;
  const bool is_known = searched_.contains(hash) || wanted_.contains(hash);
  if (!is_known && wanted_.size() >= kWantedTokensMax)
    return {"the token cannot be checked now, because too many tokens wait for the provider's keys",
            kLacksKeys};
  if (!is_known) {
    wanted_.insert(hash);
    woken_.notify_one();
  }
  if (failures_ == 0) return {"", kAwaitingKeys};
  return {fmt::format("the token cannot be checked now, because the broker has not got the provider's {}keys",
                      keys_->size() == 0 ? "" : "newest "),
          kLacksKeys};
}

sasl::KeysReport ProviderKeys::report() {
  const std::lock_guard lock(mutex_);
  return {issuer(), keys_->size(), failures_};
}

// ---- the thread -----------------------------------------------------------------------------------------

void ProviderKeys::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  Clock::time_point next_search;
  while (!stop.stop_requested()) {
    searched_ = std::exchange(wanted_, {});
    is_due_ = false;
    lock.unlock();
    const bool is_renewed = renew(stop);
    lock.lock();
    if (!searched_.empty())
      next_search = Clock::now() + (is_file_ ? kKeyFileSearchInterval : kKeySearchInterval);
    failures_ = is_renewed ? 0 : failures_ + 1;
    missed_ = std::exchange(searched_, {});
    missed_until_ = is_renewed ? Clock::now() + kMissedKeyMemory : Clock::time_point();
    std::chrono::milliseconds pause(config_.refresh_ms);
    if (is_file_) pause = std::min<std::chrono::milliseconds>(pause, kKeyFileInterval);
    if (!is_renewed)
      pause = std::min<std::chrono::milliseconds>(
          pause, std::chrono::seconds(std::min(failures_, kKeyRetrySecondsMax)));
    const Clock::time_point next_refresh = Clock::now() + pause;
    woken_.wait_until(lock, stop, std::min(next_search, next_refresh), [this] { return is_due_; });
    woken_.wait_until(lock, stop, next_refresh, [this] { return is_due_ || !wanted_.empty(); });
  }
}

bool ProviderKeys::renew(const std::stop_token& stop) {
  const std::string before = text_;
  const auto taken = take(read(stop));
  if (!taken) {
    if (failures_ % kFailuresPerWarning == 0 && !stop.stop_requested())
      log(LogLevel::kWarning, "The keys of the identity provider {} were not renewed: {}. {}", issuer(),
          taken.error(),
          text_.empty() ? "Its tokens cannot log in until they are." : "The last keys stay in use.");
    return false;
  }
  if (failures_ > 0 || text_ != before)
    log(LogLevel::kInfo, "keys of the identity provider {}: {}", issuer(), *taken);
  if (!is_file_ && (text_ != before || !has_copy_)) keep_copy();
  return true;
}

Result<std::size_t, std::string> ProviderKeys::take(const Text& text) {
  if (!text) return unexpected(text.error());
  auto keys = sasl::KeySet::parse(*text);
  if (!keys)
    return unexpected(
        fmt::format("{} {}", config_.keys.empty() ? "its jwks_uri" : config_.keys, keys.error()));
  text_ = *text;
  const std::lock_guard lock(mutex_);
  keys_ = std::make_shared<const sasl::KeySet>(std::move(*keys));
  return keys_->size();
}

// ---- the sources ----------------------------------------------------------------------------------------

ProviderKeys::Text ProviderKeys::read(const std::stop_token& stop) const {
  if (!is_file_) {
    const Text url = config_.keys.empty() ? discover(stop) : config_.keys;
    return url ? get(*url, stop) : url;
  }
  auto text = cli::read_text(config_.keys, "the keys");
  if (!text) return unexpected(fmt::format("{}: {}", config_.keys, text.error()));
  return text;
}

ProviderKeys::Text ProviderKeys::get(const std::string& url, const std::stop_token& stop) const {
  posix::WebRequest request{.url = url, .authorities = config_.authorities};
  if (!config_.keys_token.empty()) {  // Kubernetes replaces the file
    const auto token = cli::read_text(config_.keys_token, "the token");
    if (!token) return unexpected(fmt::format("{}: {}", config_.keys_token, token.error()));
    request.bearer = token->substr(0, token->find_first_of(" \t\r\n"));
  }
  auto answer = posix::send_web_request(request, stop);
  if (!answer) return unexpected(answer.error());
  if (answer->status != 200) return unexpected(fmt::format("{} answers with status {}", url, answer->status));
  return std::move(answer->body);
}

// OpenID Connect Discovery 1.0, section 4.
std::string ProviderKeys::description_url() const {
  return issuer() + (issuer().ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
}

Result<boost::json::object, std::string> ProviderKeys::description(const std::stop_token& stop) const {
  const Text text = get(description_url(), stop);
  if (!text) return unexpected(text.error());
  auto described = sasl::parse_object(*text);
  if (!described)
    return unexpected(fmt::format("{} is no JSON object; correct --oauth-issuer", description_url()));
  if (const std::string_view named = sasl::text_in(*described, "issuer"); named != issuer())
    return unexpected(fmt::format("{} names the issuer {:?}; correct --oauth-issuer", description_url(),
                                  short_text(named, 200)));
  return std::move(*described);
}

// Returns the address of the keys.
ProviderKeys::Text ProviderKeys::discover(const std::stop_token& stop) const {
  const auto described = description(stop);
  if (!described) return unexpected(described.error());
  const std::string url = description_url();
  const std::string keys(sasl::text_in(*described, "jwks_uri"));
  if (keys.empty()) return unexpected(fmt::format("{} names no jwks_uri; set --oauth-keys", url));
  if (issuer().starts_with("https:") && !keys.starts_with("https:"))
    return unexpected(fmt::format("{} names a jwks_uri without HTTPS", url));
  return keys;
}

// The copy is not used after the settings name another provider.
std::string ProviderKeys::copy_heading() const {
  return fmt::format("{} {}\n", issuer(), config_.keys);
}

void ProviderKeys::keep_copy() {
  const auto kept =
      broker::replace_small_file(disk_, data_dir_, copy_name_, Slice::copy_of(copy_heading() + text_));
  has_copy_ = kept.has_value();
  if (!kept)
    log(LogLevel::kWarning,
        "{}/{} cannot be written: {}. After a restart, tokens need the provider's answer.", data_dir_,
        copy_name_, env::to_string(kept.error()));
}

}  // namespace kontiki::server
