#include "sim/check/schedule_history.h"

#include "broker/queue/schedules/planned_times.h"
#include "kafka/job_headers.h"
#include "model/time_headers.h"
#include "partition/scheduled_jobs.h"

#include <fmt/format.h>

namespace kontiki::sim {

void ScheduleHistory::seen(const metadata::Schedule& schedule, bool is_steady) {
  known_.try_emplace(partition::schedule_stamp(schedule.id, 0).id, Known{schedule, is_steady});
}

std::string ScheduleHistory::judge_time(const std::string& name, std::int64_t planned_ms,
                                        std::int64_t latest_ms) {
  if (planned_ms <= latest_ms) return {};
  return fmt::format("the job of {} for {} is {} ms early", name, planned_ms, planned_ms - latest_ms);
}

std::string ScheduleHistory::judge(std::span<const Slice> batches, bool are_clocks_right) const {
  std::map<ProducerId, std::int64_t> last_ms;
  for (const Slice& bytes : batches) {
    const auto batch = RecordBatchView::parse(bytes.bytes());
    if (!batch || batch->record_count() != 1) return "a batch does not hold one job";
    Job job;
    batch->for_each([&](const RecordBatchView::Record& record) {
      const auto time = kafka::last_header(record, kScheduleTimeHeader);
      job = {.key = std::string(as_text(record.key.value_or(Bytes()))),
             .value = std::string(as_text(record.value.value_or(Bytes()))),
             .planned_ms = time && time->value ? read_milliseconds(*time->value).value_or(0) : 0,
             .made_ms = record.timestamp};
      return true;
    });
    const std::int64_t before_ms = std::exchange(last_ms[batch->producer_id()], job.planned_ms);
    std::string what = job.planned_ms <= before_ms ? fmt::format("follows the job for {}", before_ms) : "";
    // A schedule may have come and gone between two looks at the metadata.
    if (const auto known = known_.find(batch->producer_id()); what.empty() && known != known_.end())
      what = judge(known->second, job, before_ms, are_clocks_right);
    if (!what.empty())
      return fmt::format("the job of {} for {}, made at {}, {}", job.key, job.planned_ms, job.made_ms, what);
  }
  return {};
}

std::string ScheduleHistory::judge(const Known& known, const Job& job, std::int64_t before_ms,
                                   bool are_clocks_right) const {
  constexpr std::int64_t kMinuteMs = 60'000, kSampleMs = 200;
  constexpr std::int64_t kCatchUpMs = broker::PlannedTimes::kCatchUpMs;
  const metadata::Schedule& schedule = known.schedule;
  const std::int64_t every_ms = schedule.cron.empty() ? schedule.every_ms : kMinuteMs;
  const std::int64_t start_ms = schedule.cron.empty() ? schedule.created_ms : 0;
  if (job.key != schedule.name || job.value != schedule.value) return "has another key or value";
  if (job.planned_ms <= schedule.created_ms || (job.planned_ms - start_ms) % every_ms != 0)
    return "has no planned time";
  if (job.made_ms < job.planned_ms) return "is early";
  const bool is_newest = job.made_ms < job.planned_ms + every_ms;
  if (!is_newest && job.made_ms - job.planned_ms > kCatchUpMs) return "catches up after an outage";
  const std::int64_t missed_ms = before_ms + every_ms;
  if (!known.is_steady || before_ms == 0 || job.planned_ms == missed_ms) return {};
  if (!is_newest) return "leaves a time out, and is not the newest";
  const auto start = starts_.lower_bound(missed_ms);
  const bool follows_start = start != starts_.end() && *start <= job.made_ms + kSampleMs;
  if (job.made_ms - missed_ms > kCatchUpMs || follows_start || !are_clocks_right) return {};
  return fmt::format("leaves {} out without an outage", missed_ms);
}

}  // namespace kontiki::sim
