// RecordMover: below level 7 a queue sets its jobs with long delays aside. They become waiting records, every group
// finishes them, and the mover copies them to the queue's end when they are due. Level 7 ends that with one command. The
// jobs that were set aside until then still come this way.

#include "broker/queue/moves/record_mover.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"
#include "partition/record_times.h"

#include <algorithm>

namespace kontiki::broker {

bool RecordMover::has_jobs_to_schedule() {
  const partition::Partition& state = host_.partition();
  if (has_ended_setting_aside_ || state.moves().keeps_jobs_in_place()) return false;
  if (shard_.cluster().level() >= metadata::kLevelOfParkedJobs) return true;
  read_end_ = std::max({read_end_, scheduled_end_, host_.log_start()});
  if (read_end_ >= host_.plain_from()) read_end_ = std::max(read_end_, state.last_stable_offset());
  must_note_ |= read_end_ - std::max(scheduled_end_, host_.log_start()) >= partition::kUnnotedRecordsMax;
  return must_note_ || read_end_ < state.last_stable_offset();
}

// Jobs that are not set aside cost a command only now and then, so that the next leader need not read them again.
void RecordMover::schedule_jobs() {
  if (!has_jobs_to_schedule()) return;
  if (shard_.cluster().level() >= metadata::kLevelOfParkedJobs) {
    has_ended_setting_aside_ = propose(partition::KeepJobsInPlace{});
    return;
  }
  // Produce keeps the bound. Only the records of an adopted topic can go far beyond it.
  const bool is_full = std::ssize(host_.partition().moves().waiting()) >= 2 * partition::kWaitingRecordsMax;
  if (is_full) return;
  // No group finishes a job that is set aside before it is scheduled. So the groups have had these records as ordinary
  // ones, before the topic became a queue.
  if (const Offset finished = host_.retention_policy().unfinished_from(); finished > read_end_) {
    read_end_ = std::min(finished, host_.partition().last_stable_offset());
    must_note_ = true;
  }
  partition::ScheduleRecords command{.end = read_end_, .records = {}};
  const bool has_read = read_on(command);
  if (must_note_ || !command.records.empty()) {
    if (!propose(command)) return;  // the next try waits, as the refusal may last
    scheduled_end_ = command.end;
    must_note_ = false;
  }
  read_end_ = command.end;
  if (has_read) wake();
}

// A batch that cannot be unpacked has no delays, as for the index.
void RecordMover::add_jobs_to(partition::ScheduleRecords& schedule, const RecordBatchView& batch,
                              std::size_t& bytes) {
  Offset end = offset_behind(batch);
  const auto add = [&](const RecordBatchView::Record& record) {
    const Offset offset = batch.base_offset() + record.offset_delta;
    if (offset < schedule.end) return true;
    if (schedule.records.size() == kScheduledAtOnce) {
      end = offset;
      return false;
    }
    const auto job = partition::JobTimes::of(host_.id(), batch, record, partition::RecordTimes::of(record));
    if (job.has_long_delay)
      schedule.records.push_back({job.due_ms, offset, static_cast<std::uint32_t>(record.whole.size())});
    return true;
  };
  if (host_.partition().has_committed_records(batch))
    bytes += shard_.replicas()
                 .recent_batches()
                 .unpack_each(batch, limits::kRequestBytesMax, add)
                 .value_or(kStepBytes);
  schedule.end = std::max(schedule.end, end);
}

}  // namespace kontiki::broker
