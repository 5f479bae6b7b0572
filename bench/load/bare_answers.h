// BareAnswers: the least of Kafka's protocol that a producer of librdkafka needs. Every topic has twelve partitions.
// The brokers lead them in turn. Broker N has the address 127.0.0.N, and all have the same port.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/frame.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::bench {

class BareAnswers {
 public:
  static constexpr std::int32_t kPartitions = 12;

  struct Answer {
    kafka::ApiKey api_key;
    std::string frame = {};
    std::size_t partition = 0;  // the first one of a Produce request
    // The request must be replicated before the frame leaves.
    bool waits() const { return api_key == kafka::ApiKey::kProduce || api_key == kafka::ApiKey::kEndTxn; }
  };

  BareAnswers(std::uint16_t port, std::int32_t brokers) : port_(port), brokers_(brokers) {}

  // The bytes of the first request, its size included. Requires that the size has come.
  static std::size_t frame_bytes(std::string_view received);
  // Fails if the request asks for more than to produce.
  Answer to(const Slice& frame) const;

 private:
  std::uint16_t port_;
  std::int32_t brokers_;
};

}  // namespace kontiki::bench
