// BacklogEnd: tells a worker with --exit-at-end when its groups have finished the jobs that were there at its start. While
// those stay unfinished and the worker gets none, it says why. On the loop of the command's Session.
#pragma once

#include "kafka_client/taking/jobs.h"

#include <cstdint>
#include <cstdio>
#include <vector>

namespace kontiki::commands {

class BacklogEnd {
 public:
  BacklogEnd(kafka_client::Client& client, std::FILE* err) : client_(client), err_(err) {}

  coro::Task<> add(const kafka_client::QueueName& queue);
  // `idle_us`: the time since the worker last had a job.
  coro::Task<bool> is_reached(std::int64_t idle_us);

 private:
  struct Backlog {
    kafka_client::QueueName queue = {};
    kafka_client::Offsets ends = {};  // of the partitions that are not finished
    bool has_named_letters = false;
    bool has_named_jobs = false;
  };
  coro::Task<> pass_long_delays(Backlog& backlog);  // a worker does not wait for those
  coro::Task<> explain(Backlog& backlog, std::int64_t idle_us);

  kafka_client::Client& client_;
  std::FILE* err_;
  std::vector<Backlog> backlogs_;
  std::int64_t explained_us_ = 0;
};

}  // namespace kontiki::commands
