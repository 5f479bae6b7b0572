// The jobs of schedules. Each is a moved batch: its source is the schedule, and its number is the planned time. So one entry
// commits the job and the schedule's progress. Pure. See docs/design/jobs.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/record_batch.h"

#include <cstdint>
#include <string_view>
#include <vector>

namespace kontiki::partition {

// A schedule's id is an index of the metadata's log, and above 0.
ProducerStamp schedule_stamp(Index schedule, std::int64_t planned_ms);

// Of a job that an operator has asked for. `run` counts those of the schedule, from 1.
ProducerStamp schedule_run_stamp(Index schedule, std::uint64_t run);

// A command. The planned times up to this one get no job, because the schedule's last job was unfinished.
struct SkipTime {
  Index schedule = {};
  std::int64_t planned_ms = 0;
  friend bool operator==(const SkipTime&, const SkipTime&) = default;
};
void write(ByteWriter& out, const SkipTime& skip);
bool read(ByteReader& in, SkipTime& skip);  // false on bytes that write() does not make

bool is_scheduled_job(const RecordBatchView& batch);
// Ids mean nothing in another cluster, so a mirrored job counts for this id, which no schedule has.
Index copied_schedule_id(std::string_view name);
bool is_copied_schedule_id(Index schedule);
// Requires is_scheduled_job().
ProducerStamp copied_schedule_stamp(const RecordBatchView& job);

// The command. These schedules are deleted, so the partition forgets those whose last time is not after `up_to_ms`.
struct ForgetSchedules {
  std::int64_t up_to_ms = 0;
  std::vector<Index> schedules = {};
  friend bool operator==(const ForgetSchedules&, const ForgetSchedules&) = default;
};
void write(ByteWriter& out, const ForgetSchedules& forget);
bool read(ByteReader& in, ForgetSchedules& forget);  // false on bytes that write() does not make

// The name of the schedule that has made this job. It points into the record.
std::string_view schedule_name_of(const RecordBatchView::Record& job);

}  // namespace kontiki::partition
