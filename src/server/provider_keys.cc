#include "server/provider_keys.h"

#include "base/check.h"
#include "base/log.h"
#include "base/utf8.h"
#include "broker/cluster/small_file.h"
#include "cli/text_file.h"
#include "posix/side_thread.h"
#include "posix/web_request.h"
#include "sasl/jose.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::server {
namespace {

constexpr const char* kKeysCopyName = "oauth-keys";
constexpr std::size_t kKeysCopyBytesMax = 2u << 20;
constexpr std::chrono::seconds kKeyFileInterval{10};
constexpr std::chrono::seconds kKeySearchInterval{5};  // anybody can send a token with an unknown key
constexpr std::size_t kKeyRetrySecondsMax = 60;
constexpr std::size_t kFailuresPerWarning = 60;

}  // namespace

ProviderKeys::ProviderKeys(const ServerConfig& config, env::Disk& disk)
    : config_(config.oauth), data_dir_(config.data_dir), disk_(disk), is_file_(config.oauth.has_key_file()) {
  if (is_file_) {
    const auto taken = take(read({}));
    if (!taken) fatal(Reason::kUsage, fmt::format("--oauth-keys {}.", taken.error()));
    return;
  }
  const auto copy = broker::read_small_file(disk_, data_dir_, kKeysCopyName, kKeysCopyBytesMax);
  if (!copy || !copy->text().starts_with(copy_heading())) return;
  has_copy_ = take(std::string(copy->text().substr(copy_heading().size()))).has_value();
  if (!has_copy_)
    log(LogLevel::kWarning, "{}/{} is damaged. Tokens need the provider's answer.", data_dir_, kKeysCopyName);
}

void ProviderKeys::start() {
  thread_ = posix::start_side_thread("oauth-keys", [this](const std::stop_token& stop) { run(stop); });
}

void ProviderKeys::read_again() {
  const std::lock_guard lock(mutex_);
  is_due_ = true;
  woken_.notify_one();
}

Result<sasl::Token, sasl::TokenError> ProviderKeys::check(std::string_view token, std::int64_t wall_ms) {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const sasl::KeySet> keys = keys_;
  lock.unlock();
  auto checked = sasl::check_jwt(token, *keys, config_.rules, wall_ms);
  if (checked || checked.error().kind != sasl::TokenError::Kind::kUnknownKey) return checked;
  lock.lock();
  if (!is_awaited_ && keys == keys_ && Clock::now() >= next_search_) {
    is_awaited_ = is_due_ = true;
    woken_.notify_one();
  }
  if (is_awaited_ || keys != keys_)
    checked.error().kind = sasl::TokenError::Kind::kAwaitingKeys;
  else if (keys->size() == 0)
    checked.error().reason =
        "the token cannot be checked, because the broker has not got the provider's keys yet";
  return checked;
}

// ---- the thread -----------------------------------------------------------------------------------------

void ProviderKeys::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  for (bool is_first = true; !stop.stop_requested(); is_first = false) {
    const bool was_awaited = is_awaited_;
    is_due_ = false;
    lock.unlock();
    const bool is_renewed = renew(stop);
    lock.lock();
    // A login that began to wait meanwhile has made the keys due again.
    if (was_awaited) is_awaited_ = false;
    if (was_awaited && !(is_first && is_renewed)) next_search_ = Clock::now() + kKeySearchInterval;
    std::chrono::milliseconds pause(config_.refresh_ms);
    if (is_file_) pause = std::min<std::chrono::milliseconds>(pause, kKeyFileInterval);
    if (!is_renewed)
      pause = std::min<std::chrono::milliseconds>(
          pause, std::chrono::seconds(std::min(failures_, kKeyRetrySecondsMax)));
    woken_.wait_for(lock, stop, pause, [this] { return is_due_; });
  }
}

bool ProviderKeys::renew(const std::stop_token& stop) {
  const std::string before = text_;
  const auto taken = take(read(stop));
  if (!taken) {
    if (failures_++ % kFailuresPerWarning == 0 && !stop.stop_requested())
      log(LogLevel::kWarning, "The keys of the identity provider were not renewed: {}. {}", taken.error(),
          text_.empty() ? "All tokens are refused until they are." : "The last keys stay in use.");
    return false;
  }
  if (std::exchange(failures_, 0) > 0 || text_ != before)
    log(LogLevel::kInfo, "keys of the identity provider {}: {}", config_.rules.issuer, *taken);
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
  auto answer = posix::send_web_request({.url = url, .authorities = config_.authorities}, stop);
  if (!answer) return unexpected(answer.error());
  if (answer->status != 200) return unexpected(fmt::format("{} answers with status {}", url, answer->status));
  return std::move(answer->body);
}

// OpenID Connect Discovery 1.0, section 4. Returns the address of the keys.
ProviderKeys::Text ProviderKeys::discover(const std::stop_token& stop) const {
  const std::string& issuer = config_.rules.issuer;
  const std::string url = issuer + (issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
  Text text = get(url, stop);
  if (!text) return text;
  const boost::json::object described = sasl::parse_object(*text).value_or(boost::json::object());
  const std::string keys(sasl::text_in(described, "jwks_uri"));
  if (keys.empty()) return unexpected(fmt::format("{} names no jwks_uri; set --oauth-keys", url));
  if (const std::string_view named = sasl::text_in(described, "issuer"); named != issuer)
    return unexpected(
        fmt::format("{} names the issuer {:?}; correct --oauth-issuer", url, short_text(named, 200)));
  if (issuer.starts_with("https:") && !keys.starts_with("https:"))
    return unexpected(fmt::format("{} names a jwks_uri without HTTPS", url));
  return keys;
}

// The copy is not used after the settings name another provider.
std::string ProviderKeys::copy_heading() const {
  return fmt::format("{} {}\n", config_.rules.issuer, config_.keys);
}

void ProviderKeys::keep_copy() {
  const auto kept =
      broker::replace_small_file(disk_, data_dir_, kKeysCopyName, Slice::copy_of(copy_heading() + text_));
  has_copy_ = kept.has_value();
  if (!kept)
    log(LogLevel::kWarning,
        "{}/{} cannot be written: {}. After a restart, tokens need the provider's answer.", data_dir_,
        kKeysCopyName, env::to_string(kept.error()));
}

}  // namespace kontiki::server
