#include "kafka_client/login.h"

#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "sasl/login.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace kontiki::kafka_client {

Task<> log_in(Link& link, const Credentials& credentials) {
  const kafka::SaslHandshakeRequest handshake{std::string(sasl::to_string(credentials.mechanism))};
  const auto offered = co_await link.call(handshake);
  const std::string offer = offered.mechanisms.empty()
                                ? "the broker takes no logins at this address"
                                : fmt::format("the broker offers {}", fmt::join(offered.mechanisms, ", "));
  co_await check(offered.error_code, fmt::format("log in with {}", handshake.mechanism), offer);
  sasl::LoginClient login(credentials.mechanism, credentials.user,
                          credentials.token ? credentials.token() : credentials.password);
  std::optional<std::string> message = login.first();
  while (message) {
    const kafka::SaslAuthenticateRequest request{Slice::copy_of(*message)};
    const auto answer = co_await link.call(request);
    if (answer.error_code != kafka::ErrorCode::kNone)
      co_await refuse(Code::kNotLoggedIn, answer.error_message.value_or(kafka::to_string(answer.error_code)));
    auto next = login.next(answer.auth_bytes.text());
    if (!next) co_await refuse(Code::kNotLoggedIn, next.error());
    message = std::move(*next);
    if (!message && answer.session_lifetime_ms > 0)
      link.renew_login_within(answer.session_lifetime_ms,
                              [credentials](Link& later) { return log_in(later, credentials); });
  }
}

}  // namespace kontiki::kafka_client
