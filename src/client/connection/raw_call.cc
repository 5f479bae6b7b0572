#include "client/connection/raw_call.h"

#include "client/connection/client_config.h"
#include "client/connection/raw_socket.h"
#include "kafka/frame.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "sasl/login.h"

#include <string>

namespace kontiki::client {
namespace {

std::optional<Slice> round_trip(RawSocket& socket, const std::vector<Slice>& request) {
  for (const Slice& piece : request) {
    if (!socket.send(piece.bytes())) return std::nullopt;
  }
  const auto size_field = socket.receive(kafka::kFrameSizeBytes);
  if (!size_field) return std::nullopt;
  const auto size = kafka::frame_size(size_field->bytes(), kAnswerBytesMax);
  return size ? socket.receive(*size) : std::nullopt;
}

template <class Request>
std::optional<typename kafka::MessageOf<Request>::Response> call(RawSocket& socket, const Request& request) {
  constexpr std::int16_t kVersion = 1;
  const auto frame = round_trip(socket, encode_raw(request, kVersion));
  return frame ? decode_raw<Request>(*frame, kVersion) : std::nullopt;
}

bool log_in(RawSocket& socket, const ClientConfig& config) {
  const auto chosen =
      call(socket, kafka::SaslHandshakeRequest{std::string(sasl::to_string(config.login.mechanism))});
  if (!chosen || chosen->error_code != kafka::ErrorCode::kNone) return false;
  sasl::LoginClient client(config.login.mechanism, config.login.user, config.login.password);
  std::optional<std::string> message = client.first();
  while (message) {
    const auto answer = call(socket, kafka::SaslAuthenticateRequest{Slice::copy_of(*message)});
    if (!answer || answer->error_code != kafka::ErrorCode::kNone) return false;
    auto next = client.next(answer->auth_bytes.text());
    if (!next) return false;
    message = std::move(*next);
  }
  return true;
}

}  // namespace

std::optional<Slice> RawConnection::exchange(const std::vector<Slice>& request) {
  const ClientConfig& config = client_config();
  const bool is_new = !socket_;
  if (is_new) socket_.emplace(broker_, seconds_, config);
  const bool may_ask = !is_new || !config.logs_in || log_in(*socket_, config);
  auto frame = may_ask ? round_trip(*socket_, request) : std::nullopt;
  if (!frame) socket_.reset();
  return frame;
}

}  // namespace kontiki::client
