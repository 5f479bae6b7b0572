#include "broker/connections/authenticator.h"

#include "broker/api/brokers/api_versions.h"
#include "kafka/codec.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "kafka/writer.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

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

Authenticator::Authenticator(sasl::Login::Find find, sasl::Passwords& passwords, std::uint32_t level,
                             std::function<void(ErrorCode)> count)
    : find_(std::move(find)), passwords_(passwords), level_(level), count_(std::move(count)) {}

Authenticator::Answer Authenticator::take(const Slice& frame) {
  if (is_bare_) return take_token(frame);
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
      const auto response = api_versions(*request, header.api_version, level_);
      count_(response.error_code);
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
  const auto mechanism = sasl::find_mechanism(request->mechanism);
  std::string refusal;
  if (login_) {
    response.error_code = ErrorCode::kIllegalSaslState;
    refusal = "a second mechanism";
  } else if (!mechanism) {
    response.error_code = ErrorCode::kUnsupportedSaslMechanism;
    refusal = fmt::format("the unknown SASL mechanism {:?}", request->mechanism.substr(0, 40));
  } else {
    login_.emplace(*mechanism, find_, passwords_);
    is_bare_ = header.api_version == 0;
  }
  count_(response.error_code);
  return {encode(header, response), std::move(refusal)};
}

// ---- its messages ---------------------------------------------------------------------------------------

Result<std::string, std::string> Authenticator::next(const Slice& message) {
  auto answer = login_->next(message.text());
  if (!answer) {
    count_(ErrorCode::kSaslAuthenticationFailed);
    const std::string& user = login_->user();
    return unexpected(user.empty() ? answer.error()
                                   : fmt::format("{} (user {:?})", answer.error(), user.substr(0, 100)));
  }
  is_done_ = answer->is_done;
  return std::move(answer->bytes);
}

Authenticator::Answer Authenticator::authenticate(const kafka::RequestHeader& header, const Slice& body) {
  const auto request = kafka::decode<kafka::SaslAuthenticateRequest>(body, header.api_version);
  if (!request) return malformed(header, request.error());
  kafka::SaslAuthenticateResponse response;
  response.error_message.reset();
  if (!login_) {
    count_(response.error_code = ErrorCode::kIllegalSaslState);
    response.error_message = "SaslHandshake has to come first: it names the mechanism.";
    return {encode(header, response), "SaslAuthenticate without a mechanism"};
  }
  const auto answer = next(request->auth_bytes);
  if (answer) {
    response.auth_bytes = Slice::copy_of(*answer);
    return {encode(header, response), {}};
  }
  response.error_code = ErrorCode::kSaslAuthenticationFailed;
  response.error_message = "The login was refused. Check the user, the password and the mechanism.";
  return {encode(header, response), answer.error()};
}

Authenticator::Answer Authenticator::take_token(const Slice& token) {
  const auto answer = next(token);
  if (!answer) return {{}, answer.error()};  // there is no form for a refusal: the connection ends
  return {bare_frame(*answer), {}};
}

}  // namespace kontiki::broker
