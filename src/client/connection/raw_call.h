// raw_call: one request of the Kafka protocol to one broker and its answer, where librdkafka lacks a call.
// Blocking, on the command's thread; a connection of its own each time, with TLS and a login if the
// ClientConfig says so.
#pragma once

#include "base/slice.h"
#include "env/network.h"
#include "kafka/codec.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::client {

inline constexpr std::int32_t kRawCorrelationId = 1;

// The frame that comes back, without its size; none if the broker cannot be reached or does not answer within
// `seconds`.
std::optional<Slice> raw_exchange(const env::Address& broker, const std::vector<Slice>& request, int seconds);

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

template <class Request>
std::optional<typename kafka::MessageOf<Request>::Response> raw_call(const env::Address& broker,
                                                                     const Request& request,
                                                                     std::int16_t version, int seconds = 2) {
  const auto frame = raw_exchange(broker, encode_raw(request, version), seconds);
  return frame ? decode_raw<Request>(*frame, version) : std::nullopt;
}

}  // namespace kontiki::client
