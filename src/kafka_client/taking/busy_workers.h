// BusyWorkers: shows a worker of several queues at each of them while it runs the jobs of one. Such a worker asks the
// other queues for nothing, and their leaders would report that they have no worker.
//
// A part of Takers. Bounded: further workers than kWorkersMax are not shown.
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/taking/wanted.h"
#include "model/taker.h"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::kafka_client {

class BusyWorkers {
 public:
  // The taker has got jobs of the queue at this place in `wanted`.
  void note_jobs(const ClientRef& client, const Wanted& wanted, std::size_t queue, const Taker& taker);

 private:
  static constexpr std::size_t kWorkersMax = 10'000;

  // The client, the worker's name, and its queues.
  using Key = std::tuple<const Client*, std::string, std::vector<QueueName>>;
  struct Worker {
    Taker taker = {};
    std::set<std::string> served = {};  // it may hold jobs of these queues
    bool has_taken = false;             // since it was last shown
    bool is_shown = false;              // `showing` runs
    Task<> showing = {};
  };

  static Task<> show(ClientRef client, const std::vector<QueueName>& queues, Worker& worker);

  std::map<Key, Worker> workers_;  // those that are not shown any more go when a new one comes
};

}  // namespace kontiki::kafka_client
