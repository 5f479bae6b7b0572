// MissingCommands: since when the jobs of a worker have waited for a program that the shell cannot run. A value.
#pragma once

#include "commands/workers/job_run.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>

namespace kontiki::commands {

class MissingCommands {
 public:
  explicit MissingCommands(std::int64_t wait_ms) : wait_ms_(wait_ms) {}

  // The job has just missed its program. True if it has waited long enough.
  bool is_overdue(const HeldJob& held, std::int64_t now_ms) {
    const Place place{held.queue, held.job.receipt.partition, held.job.receipt.offset};
    if (const auto known = since_ms_.find(place); known != since_ms_.end())
      return now_ms - known->second >= wait_ms_;
    if (since_ms_.size() >= kJobsMax)
      std::erase_if(since_ms_, [&](const auto& one) { return (now_ms - one.second) / 2 > wait_ms_; });
    if (since_ms_.size() < kJobsMax) since_ms_.emplace(place, now_ms);
    return wait_ms_ == 0;
  }

 private:
  using Place = std::tuple<std::size_t, std::int32_t, std::int64_t>;  // queue, partition, offset
  static constexpr std::size_t kJobsMax = 10'000;  // the time of a further job begins when there is room

  std::int64_t wait_ms_;
  std::map<Place, std::int64_t> since_ms_;
};

}  // namespace kontiki::commands
