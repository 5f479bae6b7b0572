// A ParkingWorld with limits for keys and fairness. Its takes spend tokens, as those of the broker do.
#pragma once

#include "share/index/rate_limit.h"
#include "unit/share/parking_world.h"

#include <string>
#include <vector>

namespace kontiki::share {

struct LimitedWorld : ParkingWorld {
  std::shared_ptr<RateLimit> key_rate;

  explicit LimitedWorld(const JobLimits& limits, std::size_t jobs_in_memory = 16'384) {
    is_ordered = false;
    budget.jobs = jobs_in_memory;
    alter(limits);
  }
  void alter(const JobLimits& limits) {
    key_rate = limits.key_rate.is_set() ? std::make_shared<RateLimit>(limits.key_rate) : nullptr;
    lines = {.is_fair = limits.is_fair,
             .key_concurrency = limits.key_concurrency,
             .key_rate = key_rate,
             .has_priorities = limits.has_priorities};
    leader.drop_index(name);
  }
  // One job for each letter. A dash is a job without a key.
  void send(const std::string& keys) {
    for (const char key : keys)
      records.push_back({.key = key == '-' ? std::nullopt : std::optional(std::string(1, key))});
  }
  std::string key_at(Offset job) const {
    return records[static_cast<std::size_t>(job.value)].key.value_or("-");
  }

  // The answer has no room for jobs from `full_at` on.
  std::vector<Offset> take_jobs(std::int64_t count, bool several_of_a_key = false,
                                Offset full_at = kOffsetMax) {
    JobIndex& jobs = index();
    const NextJobs next =
        lines.has_priorities ? pager->next_jobs(turn(), {Offset(0), log_end() - 1}, log_end()) : NextJobs();
    if (next.must_wait) return {};
    Acquisition acquisition(leader.live(), name, {"m", 30'000}, settings, count, Offset(0),
                            {.index = &jobs,
                             .end = std::min(log_end(), next.end),
                             .several_of_a_key = several_of_a_key,
                             .isolates_suspects = false,
                             .priority = next.priority});
    acquisition.take(std::min(log_end(), full_at) - 1);
    jobs.pass_over(acquisition.passed_over());
    std::vector<Offset> got;
    for (const Part& part : acquisition.acquired())
      for (Offset at = part.first; at <= part.last; ++at) got.push_back(at);
    if (key_rate != nullptr) {
      for (const auto& [key, jobs_of_key] : jobs.keys_in(acquisition.acquired()))
        key_rate->reserve(key, jobs_of_key, Index(1), now_ms);
      key_rate->applied(Index(1), now_ms);
    }
    change(std::move(acquisition).change().parts, {"m", 30'000});
    return got;
  }
  std::string keys_of(const std::vector<Offset>& jobs) const {
    std::string keys;
    for (const Offset job : jobs) keys += key_at(job);
    return keys;
  }
  // The jobs stay locked.
  std::string hold(std::int64_t count, bool several_of_a_key = false) {
    settle_down();
    return keys_of(take_jobs(count, several_of_a_key));
  }
  // So many takes, each of which is accepted.
  std::string work(int takes, std::int64_t count = 1) {
    std::string keys;
    for (; takes > 0; --takes) {
      settle_down();
      const std::vector<Offset> got = take_jobs(count);
      keys += keys_of(got);
      for (const Offset job : got) finish(job);
    }
    return keys;
  }
  void finish(Offset job) { change({{job, job, State::kFinished}}); }
  void release(Offset job) { change({{job, job, State::kAvailable, window().part_from(job).deliveries}}); }

  std::int64_t behind_key() {
    settle_down();
    const ParkedCounts parked = count_parked(window(), window(), now(), lines.has_priorities);
    Backlog known = index().backlog();
    known.blocked += parked.blocked;
    index().key_queues().count(parked.blocked_keys, parked.blocked, known);
    return known.blocked;
  }
};

}  // namespace kontiki::share
