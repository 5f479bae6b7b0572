// Kontiki's requests about the single jobs of one partition. They all have `topic`, `partition` and `timeout_ms`. Arguments
// outlive the Tasks.
#pragma once

#include "kafka_client/client.h"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

template <class Request>
Task<ResponseTo<Request>> ask_partition(Client& client, const Request& request, std::string_view action) {
  const TopicPartition at{request.topic, request.partition};
  const Wait wait(request.timeout_ms);
  co_return co_await client.ask_leader(at, request, action, wait);
}

// Calls `ask` with each partition's number, for a few partitions at a time. The results are in that order.
template <class Found, class Ask>
Task<std::vector<Found>> in_each_partition(std::int32_t partitions, Ask& ask) {
  constexpr std::size_t kAskedAtOnce = 8;  // each takes a connection
  std::vector<Found> results;
  for (std::int32_t next = 0; next < partitions;) {
    std::vector<Task<Found>> asked;
    while (next < partitions && asked.size() < kAskedAtOnce) asked.push_back(ask(next++));
    for (const Task<Found>& one : asked) {
      Found result = co_await one;
      results.push_back(std::move(result));
    }
  }
  co_return results;
}

}  // namespace kontiki::kafka_client
