#include "broker/connections/authenticator.h"

#include "base/utf8.h"
#include "broker/api/brokers/api_versions.h"
#include "broker/connections/connections.h"
#include "broker/shard/shard_context.h"
#include "kafka/codec.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "kafka/writer.h"
#include "sasl/bearer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::size_t kNamedUserBytesMax = 100;
constexpr std::int64_t kLifetimeMsMin = 1000;  // a client with less would do nothing but log in

template <class Response>
std::vector<Slice> encode(const kafka::RequestHeader& header, const Response& response) {
  return kafka::encode_response(header.correlation_id, response, header.api_version);
}

Authenticator::Answer malformed(const kafka::RequestHeader& header, kafka::DecodeError error) {
  return {{},
          fmt::format("{} version {}: {}", kafka::to_string(header.api_key), header.api_version,
                      kafka::to_string(error))};
}

std::vector<Slice> bare_frame(std::string_view token) {
  kafka::Writer writer;
  writer.i32(static_cast<std::int32_t>(token.size()));
  writer.raw(as_bytes(token));
  return writer.take();
}

}  // namespace

Authenticator::Authenticator(ShardContext& shard, ClientIdentity client, std::string remote)
    : shard_(shard), remote_(std::move(remote)), client_(std::move(client)) {}

Authenticator::Answer Authenticator::take(const Slice& frame) {
  if (is_bare_) return take_bare(frame);
  Slice body;
  const auto header = kafka::parse_header(frame, body);
  if (!header)
    return {{}, fmt::format("a request header that does not parse ({})", kafka::to_string(header.error()))};
  const kafka::ApiInfo* api = kafka::find_api(header->api_key);
  if (header->api_key == kafka::ApiKey::kApiVersions && !api->serves(header->api_version))
    return {kafka::encode_unsupported_api_versions(header->correlation_id), {}};
  if (api != nullptr && !api->serves(header->api_version))
    return malformed(*header, kafka::DecodeError::kUnsupportedVersion);
  return take_request(*header, body);
}

Authenticator::Answer Authenticator::take_request(const kafka::RequestHeader& header, const Slice& body) {
  switch (header.api_key) {
    case kafka::ApiKey::kApiVersions: {
      const auto request = kafka::decode<kafka::ApiVersionsRequest>(body, header.api_version);
      if (!request) return malformed(header, request.error());
      const auto response = api_versions(*request, header.api_version, shard_.cluster().level());
      shard_.count_error(response.error_code);
      return {encode(header, response), {}};
    }
    case kafka::ApiKey::kSaslHandshake:
      return choose(header, body);
    case kafka::ApiKey::kSaslAuthenticate:
      return authenticate(header, body);
    default:
      return {{},
              fmt::format(
                  "{} before it has logged in; its security.protocol has to be SASL_PLAINTEXT or SASL_SSL",
                  kafka::to_string(header.api_key))};
  }
}

// ---- the mechanism --------------------------------------------------------------------------------------

Authenticator::Answer Authenticator::choose(const kafka::RequestHeader& header, const Slice& body) {
  const auto request = kafka::decode<kafka::SaslHandshakeRequest>(body, header.api_version);
  if (!request) return malformed(header, request.error());
  kafka::SaslHandshakeResponse response;
  for (const sasl::Mechanism mechanism : sasl::kMechanisms)
    response.mechanisms.emplace_back(sasl::to_string(mechanism));
  if (shard_.options().access.check_token)
    response.mechanisms.emplace_back(sasl::to_string(sasl::Mechanism::kOauthBearer));
  const auto mechanism = sasl::find_mechanism(request->mechanism);
  std::string refusal;
  if (mechanism_ || (client_.mechanism && (client_.mechanism != mechanism || header.api_version == 0))) {
    response.error_code = ErrorCode::kIllegalSaslState;
    refusal = "a second mechanism";
  } else if (!mechanism || std::ranges::count(response.mechanisms, request->mechanism) == 0) {
    response.error_code = ErrorCode::kUnsupportedSaslMechanism;
    refusal = mechanism ? "OAUTHBEARER, which needs --oauth-issuer"
                        : fmt::format("the unknown SASL mechanism {:?}", short_text(request->mechanism, 40));
  } else {
    mechanism_ = mechanism;
    is_bare_ = header.api_version == 0;
    if (mechanism != sasl::Mechanism::kOauthBearer)
      login_.emplace(
          *mechanism, [this](std::string_view user) { return look_up(user); },
          shard_.connections().passwords());
  }
  if (!refusal.empty()) refuse({.reason = refusal});
  shard_.count_error(response.error_code);
  return {encode(header, response), std::move(refusal)};
}

// ---- its messages ---------------------------------------------------------------------------------------

const ScramCredentials* Authenticator::look_up(std::string_view user) {
  const ScramCredentials* found = shard_.credentials_of(user);
  looked_up_ = found == nullptr ? ScramCredentials() : *found;
  return found;
}

bool Authenticator::has_user_changed() const {
  const ScramCredentials* found = login_ ? shard_.credentials_of(login_->user()) : nullptr;
  return found != nullptr && *found != looked_up_;
}

Authenticator::Step Authenticator::next_with_password(std::string_view message) {
  auto answer = login_->next(message);
  if (!answer) return unexpected(Refusal{.reason = answer.error(), .user = login_->user(), .is_told = false});
  if (!answer->is_done) return std::move(answer->bytes);
  if (auto accepted = accept(login_->user(), {}); !accepted) return unexpected(accepted.error());
  return std::move(answer->bytes);
}

Authenticator::Step Authenticator::next_with_token(std::string_view message) {
  const auto parsed = sasl::parse_bearer_message(message);
  if (!parsed) return unexpected(Refusal{.reason = "the OAUTHBEARER message does not parse"});
  const std::int64_t now_ms = shard_.clock().wall_ms();
  auto token = shard_.options().access.check_token(parsed->token, now_ms);
  if (!token) return unexpected(Refusal{.reason = token.error().reason, .kind = token.error().kind});
  if (!parsed->user.empty() && parsed->user != token->user)
    return unexpected(
        Refusal{.reason = "the client asks to act as another user than its token's", .user = token->user});
  if (auto accepted = accept(token->user, std::move(token->groups)); !accepted)
    return unexpected(accepted.error());
  end_login_after(std::max(token->expires_ms - now_ms, kLifetimeMsMin), token->accepted_until_ms - now_ms);
  return std::string();
}

Authenticator::Step Authenticator::next(const Slice& message) {
  Step step = login_ ? next_with_password(message.text()) : next_with_token(message.text());
  if (!step && !step.error().awaits_keys() && !step.error().lacks_keys())
    shard_.count_error(ErrorCode::kSaslAuthenticationFailed);
  return step;
}

// Kafka refuses a token in two steps. kafkajs takes the first one for a success, so here there is only the second.
Authenticator::Answer Authenticator::authenticate(const kafka::RequestHeader& header, const Slice& body) {
  const auto request = kafka::decode<kafka::SaslAuthenticateRequest>(body, header.api_version);
  if (!request) return malformed(header, request.error());
  kafka::SaslAuthenticateResponse response;
  response.error_message.reset();
  if (!mechanism_) {
    shard_.count_error(response.error_code = ErrorCode::kIllegalSaslState);
    response.error_message = "SaslHandshake has to come first: it names the mechanism.";
    return {encode(header, response), "SaslAuthenticate without a mechanism"};
  }
  const Step step = next(request->auth_bytes);
  if (step) {
    response.auth_bytes = Slice::copy_of(*step);
    response.session_lifetime_ms = lifetime_ms_;
    return {encode(header, response), {}};
  }
  if (step.error().awaits_keys()) return {.awaits_keys = true};
  // Clients take each error code of this answer for final. They come again after a closed connection.
  if (step.error().lacks_keys()) return {{}, refuse(step.error())};
  response.error_code = ErrorCode::kSaslAuthenticationFailed;
  response.error_message = step.error().is_told
                               ? fmt::format("The login was refused: {}.", step.error().reason)
                               : "The login was refused. Check the user, the password and the mechanism.";
  return {encode(header, response), refuse(step.error())};
}

Authenticator::Answer Authenticator::take_bare(const Slice& message) {
  const Step step = next(message);
  if (step) return {bare_frame(*step), {}};
  if (step.error().awaits_keys()) return {.awaits_keys = true};
  return {{}, refuse(step.error())};  // there is no form for a refusal: the connection ends
}

// ---- certificates ---------------------------------------------------------------------------------------

bool Authenticator::may_take_certificate() const {
  return !mechanism_ && shard_.options().access.certificate_user != CertificateUser::kNone;
}

std::string Authenticator::take_certificate(const env::CertificateNames& names) {
  const bool is_subject = shard_.options().access.certificate_user == CertificateUser::kSubject;
  const std::string& user = is_subject ? names.subject : names.common_name;
  if (user.empty())
    return refuse({.reason = is_subject ? "its certificate has no subject"
                                        : "its certificate has not exactly one common name",
                   .user = names.subject});
  const auto accepted = accept(user, {});
  return accepted ? std::string() : refuse(accepted.error());
}

// ---- the outcome ----------------------------------------------------------------------------------------

Result<void, Authenticator::Refusal> Authenticator::accept(const std::string& user,
                                                           std::vector<std::string> groups) {
  if (!login_ && shard_.given_users().contains(user))
    return unexpected(Refusal{.reason = reserved_user_reason(user), .user = user});
  if (!client_.user.empty() && client_.user != user)
    return unexpected(Refusal{.reason = fmt::format("the connection belongs to the user {:?}", client_.user),
                              .user = user});
  if (client_.user.empty() || client_.groups != groups)
    audit({.kind = AuditEvent::Kind::kLogin, .user = user, .groups = groups});
  client_.user = user;
  client_.groups = std::move(groups);
  client_.mechanism = mechanism_;
  client_.login_ends_us = kEndlessLogin;
  is_done_ = true;
  if (const std::int64_t ms = shard_.options().access.login_ms_max; ms > 0 && mechanism_)
    end_login_after(ms, ms);
  return {};
}

// The earliest end counts.
void Authenticator::end_login_after(std::int64_t told_ms, std::int64_t accepted_ms) {
  const std::int64_t ms = std::max<std::int64_t>(1, std::min(told_ms, accepted_ms));
  lifetime_ms_ = lifetime_ms_ == 0 ? ms : std::min(lifetime_ms_, ms);
  client_.login_ends_us = std::min(client_.login_ends_us, shard_.clock().monotonic_us() + accepted_ms * 1000);
}

// Returns the words for the broker's log.
std::string Authenticator::refuse(const Refusal& refusal) {
  const std::string user = short_text(refusal.user.empty() ? client_.user : refusal.user, kNamedUserBytesMax);
  audit({.kind = AuditEvent::Kind::kLoginRefused, .user = user, .reason = refusal.reason});
  return user.empty() ? refusal.reason : fmt::format("{} (user {:?})", refusal.reason, user);
}

void Authenticator::audit(AuditEvent event) const {
  if (!shard_.options().access.audit) return;
  event.remote = remote_;
  if (mechanism_) event.mechanism = sasl::to_string(*mechanism_);
  if (!mechanism_ && may_take_certificate()) event.mechanism = "certificate";
  shard_.options().access.audit(std::move(event));
}

}  // namespace kontiki::broker
