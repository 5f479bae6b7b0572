// TakeTurns: the order in which a take asks its queues, and their partitions. Owned by Takers, and used on its thread.
//
// A worker that prefetches may never have a free slot while any partition gives it jobs. So a partition whose next job needs
// a slot keeps its turn, and so does its queue among queues with weights.
#pragma once

#include "base/prng.h"
#include "kafka/messages/metadata.h"
#include "kafka_client/taking/wanted.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

// The leaders with their partitions, in the order in which they come from the partition `turn` on.
using Led = std::vector<std::pair<std::int32_t, std::vector<std::int32_t>>>;
Led leaders_in_turn(const kafka::MetadataResponse::Topic& topic, std::size_t turn);
bool has_one_leader(const kafka::MetadataResponse::Topic& topic);  // for all partitions

class TakeTurns {
 public:
  explicit TakeTurns(std::uint64_t seed) : prng_(seed) {}

  // The places of the queues. With weights, each comes next with a chance that is proportional to its weight.
  std::vector<std::size_t> order_of(const std::vector<Wanted::Queue>& queues);
  std::size_t next_turn(const QueueName& queue);  // for leaders_in_turn()
  // The take with this turn got nothing, because the next job needs a slot. The next take gets the same turn.
  void keep_turn(const QueueName& queue, std::size_t turn);

 private:
  static constexpr std::size_t kQueuesMax = 10'000;
  struct Turn {
    std::size_t next = 0;
    bool is_kept = false;
  };

  Prng prng_;
  std::map<QueueName, Turn> turns_;  // it is emptied when it reaches kQueuesMax
};

}  // namespace kontiki::kafka_client
