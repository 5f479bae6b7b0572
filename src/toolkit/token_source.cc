#include "toolkit/token_source.h"

#include "cli/notice.h"
#include "cli/text_file.h"
#include "cli/times.h"
#include "kafka_client/provider_login.h"
#include "posix/network/web_request.h"
#include "posix/side_thread.h"
#include "sasl/jwt.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <functional>
#include <utility>

namespace kontiki::toolkit {
namespace {

constexpr std::int64_t kTokenRestMsMin = 1000;
constexpr std::int64_t kTokenRestMsMax = 86'400'000;

// Also positive for a token that has expired by this machine's clock: the broker's clock decides.
std::int64_t rest_ms_of(const std::string& token) {
  const std::int64_t rest_ms = sasl::unchecked_expiry_ms(token).value_or(0) - cli::wall_clock_ms();
  return std::clamp(rest_ms, kTokenRestMsMin, kTokenRestMsMax);
}

}  // namespace

Outcome<std::shared_ptr<TokenSource>> TokenSource::open(const TokenSettings& settings) {
  static std::mutex opening;
  static std::weak_ptr<TokenSource> opened;
  const std::lock_guard lock(opening);
  if (auto known = opened.lock(); known && known->settings_ == settings) return known;
  if (settings.file.empty() &&
      (settings.url.empty() || settings.client_id.empty() || settings.client_secret.empty()))
    return failed(
        ExitCode::kUsage,
        "for OAUTHBEARER, the client file must set sasl.oauthbearer.token.endpoint.url to file:PATH, or to the provider's "
        "address together with sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret");
  auto source = std::make_shared<TokenSource>(settings);
  if (auto renewed = source->renew({}); !renewed) return unexpected(renewed.error());
  if (settings.file.empty())
    source->thread_ =
        posix::start_side_thread("token", std::bind_front(&TokenSource::keep_renewing, source.get()));
  opened = source;
  return source;
}

std::string TokenSource::token() {
  // The file may be empty for a moment while it is written.
  const auto of_file = settings_.file.empty() ? std::string() : read_file().value_or("");
  const std::lock_guard lock(mutex_);
  if (!of_file.empty()) token_ = of_file;
  return token_;
}

void TokenSource::hand_to(rd_kafka_t* client) {
  const std::string newest = token();
  std::array<char, 512> error{};
  if (rd_kafka_oauthbearer_set_token(client, newest.c_str(), cli::wall_clock_ms() + rest_ms_of(newest),
                                     "kontiki", nullptr, 0, error.data(),
                                     error.size()) != RD_KAFKA_RESP_ERR_NO_ERROR)
    rd_kafka_oauthbearer_set_token_failure(client, error.data());
}

Outcome<void> TokenSource::renew(const std::stop_token& stop) {
  auto fresh = settings_.file.empty() ? ask_provider(stop) : read_file();
  if (!fresh) return unexpected(fresh.error());
  const std::lock_guard lock(mutex_);
  token_ = std::move(*fresh);
  return {};
}

Outcome<std::string> TokenSource::read_file() const {
  auto text = cli::read_text(settings_.file, "the token");
  if (!text) return failed(ExitCode::kUsage, fmt::format("{}: {}", settings_.file, text.error()));
  text->erase(text->find_last_not_of(" \t\n") + 1);
  if (text->empty() || text->find_first_of(" \t\n\"") != text->npos)
    return failed(ExitCode::kUsage, fmt::format("{} must hold one token and nothing else", settings_.file));
  return std::move(*text);
}

Outcome<std::string> TokenSource::ask_provider(const std::stop_token& stop) const {
  const posix::WebRequest request{.url = settings_.url,
                                  .authorities = settings_.authorities,
                                  .form = kafka_client::token_form(settings_.scope, settings_.audience),
                                  .user = settings_.client_id,
                                  .password = settings_.client_secret};
  const auto answer = posix::send_web_request(request, stop);
  if (!answer) return failed(ExitCode::kUnreachable, "cannot get a token: " + answer.error());
  auto issued = kafka_client::token_in_answer(settings_.url, answer->status, answer->body);
  if (issued) return std::move(*issued);
  return failed(answer->status >= 500 ? ExitCode::kUnreachable : ExitCode::kRefused, issued.error());
}

// Connections log in again after four fifths of the time that their token has left, so the next one is there by then.
void TokenSource::keep_renewing(const std::stop_token& stop) {
  std::mutex idle;
  std::condition_variable_any never;
  std::unique_lock lock(idle);
  for (bool is_failing = false;;) {
    const std::int64_t rest_ms = rest_ms_of(token());
    const std::chrono::milliseconds pause(std::max(rest_ms / (is_failing ? 8 : 2), kTokenRestMsMin));
    never.wait_for(lock, stop, pause, [] { return false; });
    if (stop.stop_requested()) return;
    const auto renewed = renew(stop);
    if (!renewed && !is_failing && !stop.stop_requested())
      cli::print_notice(stderr, "kontiki: {}; trying again\n", renewed.error().message);
    is_failing = !renewed;
  }
}

}  // namespace kontiki::toolkit
