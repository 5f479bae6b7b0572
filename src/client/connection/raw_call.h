// Requests of our own codec, for the calls that librdkafka lacks. They block the command's thread, and use TLS and a login
// if the ClientConfig says so.
#pragma once

#include "base/slice.h"
#include "client/connection/raw_socket.h"
#include "env/network.h"
#include "kafka/codec.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::client {

inline constexpr std::int32_t kRawCorrelationId = 1;
inline constexpr std::size_t kAnswerBytesMax = 256u << 20;  // more than the largest message with its framing

template <class Request>
std::vector<Slice> encode_raw(const Request& request, std::int16_t version) {
  return kafka::encode_request(kRawCorrelationId, "kontiki", request, version);
}

// None if the frame is not the answer.
template <class Request>
std::optional<typename kafka::MessageOf<Request>::Response> decode_raw(const Slice& frame,
                                                                       std::int16_t version) {
  Slice body;
  const auto id = kafka::parse_response_header(frame, kafka::MessageOf<Request>::kKey, version, body);
  if (!id || *id != kRawCorrelationId) return std::nullopt;
  auto response = kafka::decode<typename kafka::MessageOf<Request>::Response>(body, version);
  if (!response) return std::nullopt;
  return std::move(*response);
}

// A connection to one broker. It connects at the first call, and again after a failure.
class RawConnection {
 public:
  RawConnection(env::Address broker, int seconds) : broker_(std::move(broker)), seconds_(seconds) {}

  // None if the broker cannot be reached or does not answer within `seconds`.
  template <class Request>
  std::optional<typename kafka::MessageOf<Request>::Response> call(const Request& request,
                                                                   std::int16_t version) {
    const auto frame = exchange(encode_raw(request, version));
    return frame ? decode_raw<Request>(*frame, version) : std::nullopt;
  }

 private:
  std::optional<Slice> exchange(const std::vector<Slice>& request);

  env::Address broker_;
  int seconds_;
  std::optional<RawSocket> socket_;
};

// One request on a connection of its own.
template <class Request>
auto raw_call(const env::Address& broker, const Request& request, std::int16_t version, int seconds = 2) {
  return RawConnection(broker, seconds).call(request, version);
}

}  // namespace kontiki::client
