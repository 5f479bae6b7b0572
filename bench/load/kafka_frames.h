// Kafka's requests and answers on a plain socket. An answer that cannot be read ends the program.
#pragma once

#include "driver.h"
#include "kafka/codec.h"
#include "kafka/frame.h"
#include "tcp.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::bench {

template <class Request>
std::string frame_of(const Request& request, std::int16_t version) {
  std::string frame;
  for (const Slice& piece : kafka::encode_request(1, "kontiki_bench", request, version))
    frame += piece.text();
  return frame;
}

// The length of the frame at the start of `received`, with its size field, if all of it is there.
inline std::optional<std::size_t> whole_frame(const Slice& received) {
  if (received.size() < kafka::kFrameSizeBytes) return std::nullopt;
  const auto size = kafka::frame_size(received.bytes().first(kafka::kFrameSizeBytes));
  if (!size) fail("a broker's answer is no frame of Kafka's protocol");
  const std::size_t whole = kafka::kFrameSizeBytes + *size;
  return whole <= received.size() ? std::optional(whole) : std::nullopt;
}

template <class Response>
Response response_of(const Slice& received, std::size_t frame_bytes, std::int16_t version) {
  Slice body;
  const Slice frame = received.sub(kafka::kFrameSizeBytes, frame_bytes - kafka::kFrameSizeBytes);
  if (!kafka::parse_response_header(frame, kafka::MessageOf<Response>::kKey, version, body))
    fail("the header of a broker's answer cannot be read");
  auto response = kafka::decode<Response>(body, version);
  if (!response) fail("a broker's answer cannot be read");
  return std::move(*response);
}

// Waits for the answer. Requires: no other request is under way on the connection.
template <class Response, class Request>
Response ask_on(int fd, const Request& request, std::int16_t version) {
  send_text(fd, frame_of(request, version));
  std::string text;
  while (!whole_frame(Slice::copy_of(text))) receive_text(fd, text);
  return response_of<Response>(Slice::copy_of(text), text.size(), version);
}

}  // namespace kontiki::bench
