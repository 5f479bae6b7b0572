#include "sim/check/job_limits.h"

#include "model/priority.h"
#include "model/record_headers.h"
#include "partition/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr double kFastestClock = 1.051;           // clocks drift by up to 5 %
constexpr int kTurnsOfOthersMax = 8;              // answers for one other key, while a key is ready
constexpr std::int64_t kReadsPageUs = 1'000'000;  // and for so long
constexpr std::int64_t kTakesHeldMs = 1'800;      // a leader that has held its takes for 2 s serves any level

// Any T periods have at most N x T + N / 10 + 1 deliveries. So a period without its last moment has 1.1 x N at most.
class DeliveryBound {
 public:
  bool add(JobRate rate, std::int64_t at_us) {
    const double units = static_cast<double>(at_us - last_us_) / (1000.0 * static_cast<double>(rate.per_ms));
    excess_ = std::max(excess_ - std::max(units, 0.0) * kFastestClock * rate.jobs, 0.0) + 1;
    last_us_ = std::max(last_us_, at_us);
    const int burst = rate.jobs / 10 + 1;
    return excess_ <= burst;
  }

 private:
  double excess_ = 0;  // over N x T, in the worst span that ends with the last delivery
  std::int64_t last_us_ = 0;
};

class LimitsReplay {
 public:
  explicit LimitsReplay(const LimitedRun& run) : run_(run), limits_(run.limits) {}

  void read(const Entry& entry, std::int64_t at_us) {
    RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
      Job& job = jobs_[entry.header.base_offset + record.offset_delta];
      job.since_us = at_us;
      if (record.key) job.key = as_text(*record.key);
      for_each_header(record, [&](const RecordHeader& header) {
        job.is_delayed |= header.name.starts_with("x-opt-delivery-");
        if (header.name == kPriorityHeader) job.level = priority_in_header(header.value.transform(as_text));
      });
      if (!job.is_delayed) ++keys_[job.key].due;
      return true;
    });
  }

  void new_leader(std::int64_t at_us) {
    for (auto& [name, key] : keys_) key.waiting.reset();
    led_since_us_ = at_us;
  }

  std::string apply(const share::Change& change, std::int64_t at_us) {
    std::set<Name> served;
    for (const share::Part& part : change.parts)
      for (auto job = jobs_.lower_bound(part.first); job != jobs_.end() && job->first <= part.last; ++job) {
        const bool is_delivery =
            part.state == share::State::kAcquired && part.deliveries > job->second.deliveries;
        if (is_delivery) served.insert(job->second.key);
        std::string what = is_delivery ? check_level(job->second, change.decided_ms, at_us) : "";
        if (job->second.state != part.state) job->second.since_us = at_us;
        if (what.empty()) what = put(job->second, part);
        if (what.empty() && is_delivery) what = deliver(job->second.key, change.decided_ms, at_us);
        if (!what.empty()) return fmt::format("offset {} {}", job->first.value, what);
      }
    return check_turns(served, at_us);
  }

 private:
  using Name = std::optional<std::string>;  // none: the jobs without a key
  struct Job {
    Name key = {};
    bool is_delayed = false;
    share::State state = share::State::kAvailable;
    int deliveries = 0;
    Priority level = Priority::kNormal;
    std::int64_t since_us = 0;  // in this state
  };
  struct Waiting {
    std::int64_t since_us = 0;
    std::map<Name, int> turns = {};  // of the others
  };
  struct Key {
    int due = 0;  // available jobs that never had a delay
    int locked = 0;
    DeliveryBound bound = {};
    std::int64_t served_us = 0;
    std::optional<Waiting> waiting = {};
  };

  std::string put(Job& job, const share::Part& part) {
    using enum share::State;
    Key& key = keys_[job.key];
    const int locks = (part.state == kAcquired ? 1 : 0) - (job.state == kAcquired ? 1 : 0);
    if (!job.is_delayed) key.due += (part.state == kAvailable ? 1 : 0) - (job.state == kAvailable ? 1 : 0);
    key.locked += locks;
    locked_ += locks;
    job.state = part.state;
    job.deliveries = part.deliveries;
    if (limits_.concurrency != kNoJobLimit && locked_ > limits_.concurrency)
      return fmt::format("is lock {} of the queue", locked_);
    if (job.key && limits_.key_concurrency != kNoJobLimit && key.locked > limits_.key_concurrency)
      return fmt::format("is lock {} of its key", key.locked);
    return {};
  }

  // A slow rate outlives its leader by the times of the decisions. A faster one needs no wall clock.
  bool keeps(JobRate rate, DeliveryBound& bound, std::int64_t decided_ms, std::int64_t at_us) const {
    if (!rate.is_set() || at_us >= run_.rates_end_us) return true;
    if (rate.per_ms <= std::int64_t{1000} * rate.jobs) return bound.add(rate, at_us);
    return !run_.are_clocks_right || bound.add(rate, decided_ms * 1000);
  }

  std::string deliver(const Name& name, std::int64_t decided_ms, std::int64_t at_us) {
    Key& key = keys_[name];
    key.served_us = at_us;
    key.waiting.reset();
    if (!keeps(limits_.rate, bound_, decided_ms, at_us)) return "goes above the rate of the queue";
    return !name || keeps(limits_.key_rate, key.bound, decided_ms, at_us) ? ""
                                                                          : "goes above the rate of its key";
  }

  // Its limits surely allow a delivery.
  bool is_ready(const Name& name, const Key& key, std::int64_t at_us) const {
    if (key.due == 0 || !name) return key.due > 0;
    const JobRate rate = limits_.key_rate;
    const std::int64_t token_us = rate.is_set() ? rate.per_ms * 1100 / rate.jobs : 0;
    return (limits_.key_concurrency == kNoJobLimit || key.locked < limits_.key_concurrency) &&
           at_us - std::max(key.served_us, led_since_us_) >= token_us;
  }

  std::string check_level(const Job& taken, std::int64_t decided_ms, std::int64_t at_us) {
    if (!limits_.has_priorities) return {};
    const std::int64_t pause_ms = decided_ms - std::exchange(delivered_ms_, decided_ms);
    if (std::min(pause_ms, (at_us - led_since_us_) / 1000) >= kTakesHeldMs)
      levels_from_us_ = at_us + kReadsPageUs;
    if (at_us < std::max(levels_from_us_, run_.turns_from_us)) return {};
    if (!run_.are_clocks_right && at_us < run_.rates_end_us) return {};
    for (const auto& [offset, job] : jobs_) {
      if (job.level >= taken.level || job.state != share::State::kAvailable || job.is_delayed) continue;
      const bool has_token = !limits_.key_rate.is_set() || job.key == taken.key;
      const bool has_lock =
          limits_.key_concurrency == kNoJobLimit || keys_[job.key].locked < limits_.key_concurrency;
      // A younger job may not have been committed when the leader decided.
      if ((!job.key || (has_token && has_lock)) && at_us - job.since_us > kReadsPageUs)
        return fmt::format("is {}, and overtakes offset {}, which is {}", priority_name(taken.level),
                           offset.value, priority_name(job.level));
    }
    return {};
  }

  std::string check_turns(const std::set<Name>& served, std::int64_t at_us) {
    if (limits_.has_priorities) return {};  // a key of a lower level gets no turn
    if (!limits_.is_fair || run_.is_ordered || at_us < run_.turns_from_us || at_us >= run_.altered_us)
      return {};
    for (auto& [name, key] : keys_) {
      if (served.contains(name) || !is_ready(name, key, at_us)) {
        key.waiting.reset();
        continue;
      }
      if (!key.waiting) key.waiting = Waiting{at_us};
      for (const Name& other : served)
        if (++key.waiting->turns[other] > kTurnsOfOthersMax && at_us - key.waiting->since_us > kReadsPageUs)
          return fmt::format("the key {} has had {} turns, and the ready key {} none",
                             other.value_or("(none)"), key.waiting->turns[other], name.value_or("(none)"));
    }
    return {};
  }

  const LimitedRun& run_;
  const JobLimits& limits_;
  std::map<Offset, Job> jobs_;
  std::map<Name, Key> keys_;
  int locked_ = 0;
  DeliveryBound bound_;
  std::int64_t led_since_us_ = 0;
  std::int64_t delivered_ms_ = 0;  // the last decision to deliver, by its leader's clock
  std::int64_t levels_from_us_ = 0;
};

}  // namespace

std::string judge_job_limits(const PartitionKey& key, const FoundLog& log,
                             std::span<const std::int64_t> applied_us, const LimitedRun& run) {
  LimitsReplay replay(run);
  Term term;
  for (const Entry& entry : log.entries) {
    const std::int64_t at_us = applied_us[entry.header.index.value - 1];
    if (std::exchange(term, entry.header.term) != entry.header.term) replay.new_leader(at_us);
    if (entry.header.kind == EntryKind::kData) replay.read(entry, at_us);
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    if (const std::string what = change == nullptr ? "" : replay.apply(*change, at_us); !what.empty())
      return fmt::format("{}: entry {}: {}", key.text(), entry.header.index.value, what);
  }
  return {};
}

}  // namespace kontiki::sim
