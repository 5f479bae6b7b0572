// Prober: writes one message after the other to each of some partitions, and reports each acknowledgement. On a broker's
// node, with that broker as its only source of leaders, it takes the ways of the HTTP gateway. Owned by the run.
#pragma once

#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::sim {

class Prober {
 public:
  struct Target {
    std::string topic;
    std::int32_t partition = 0;
  };
  struct Options {
    std::vector<Target> targets;
    std::size_t value_bytes = 0;
    std::int64_t timeout_us = 0;  // for an answer
  };
  using Acknowledged = std::function<void(const std::string& partition)>;

  Prober(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
         Options options, Acknowledged acknowledged);

  // The next message for this target has that size, until it is acknowledged.
  void send_large(std::size_t target, std::size_t bytes) { next_bytes_.at(target) = bytes; }
  // It may be destroyed once its node's executor has run again.
  void stop();

 private:
  void send(std::size_t target);
  void send_in(std::size_t target, std::int64_t delay_us);

  KafkaClient client_;
  Watch& watch_;
  const Options options_;
  const Acknowledged acknowledged_;
  std::vector<std::size_t> next_bytes_;  // by target, as the next one
  std::vector<env::TimerId> timers_;
  bool is_stopped_ = false;
};

}  // namespace kontiki::sim
