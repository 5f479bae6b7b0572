#include "kafka_client/taking/take_turns.h"

#include <algorithm>
#include <numeric>

namespace kontiki::kafka_client {

Led leaders_in_turn(const kafka::MetadataResponse::Topic& topic, std::size_t turn) {
  Led led;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const auto& partition = topic.partitions[(turn + i) % topic.partitions.size()];
    if (partition.leader_id < 0) continue;
    auto at = std::ranges::find(led, partition.leader_id, &Led::value_type::first);
    if (at == led.end()) at = led.insert(at, {partition.leader_id, {}});
    at->second.push_back(partition.partition_index);
  }
  return led;
}

bool has_one_leader(const kafka::MetadataResponse::Topic& topic) {
  return !topic.partitions.empty() && std::ranges::all_of(topic.partitions, [&](const auto& one) {
    return one.leader_id >= 0 && one.leader_id == topic.partitions.front().leader_id;
  });
}

std::vector<std::size_t> TakeTurns::order_of(const std::vector<Wanted::Queue>& queues) {
  std::vector<std::size_t> order(queues.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  const auto weight = [&](std::size_t at) {
    return static_cast<std::uint64_t>(std::max(queues[order[at]].weight, 0));
  };
  std::uint64_t total = 0;
  for (std::size_t at = 0; at < order.size(); ++at) total += weight(at);
  for (std::size_t next = 0; total > 0; total -= weight(next++)) {
    std::size_t chosen = next;
    for (std::uint64_t lot = prng_.below(total); lot >= weight(chosen); ++chosen) lot -= weight(chosen);
    std::swap(order[next], order[chosen]);
  }
  if (queues.size() > 1 && weight(0) > 0)
    std::ranges::stable_partition(order, [&](std::size_t at) {
      const auto turn = turns_.find(queues[at].name);
      return turn != turns_.end() && turn->second.is_kept;
    });
  return order;
}

std::size_t TakeTurns::next_turn(const QueueName& queue) {
  if (turns_.size() >= kQueuesMax) turns_.clear();
  Turn& turn = turns_.try_emplace(queue, prng_.below(kQueuesMax)).first->second;
  turn.is_kept = false;
  return turn.next++;
}

void TakeTurns::keep_turn(const QueueName& queue, std::size_t turn) {
  if (const auto known = turns_.find(queue); known != turns_.end()) known->second = {turn, true};
}

}  // namespace kontiki::kafka_client
