// The commands by which records move to another partition exactly once: delayed records, dead letters,
// and letters that are sent back. Values. Design: docs/design/queues.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "base/slice.h"
#include "model/ids.h"
#include "share/change.h"

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::partition {

// A record of a topic with delivery.topic. Records are ordered by due time, then by arrival.
struct WaitingRecord {
  std::int64_t due_ms = 0;  // since 1970; 0: at once
  Offset offset;
  std::uint32_t bytes = 0;  // uncompressed
  friend auto operator<=>(const WaitingRecord&, const WaitingRecord&) = default;
};

// The leader has read the log up to `end`, and these records of it wait.
struct ScheduleRecords {
  Offset end;
  std::vector<WaitingRecord> records;
  friend bool operator==(const ScheduleRecords&, const ScheduleRecords&) = default;
};

// These records become one batch of the target. They leave the waiting records, or the share group's window.
struct MovePlan {
  std::uint64_t number = 0;    // rises with each plan of the partition
  std::uint64_t replaces = 0;  // an open plan with the same records; 0: none
  LogId target;
  std::vector<WaitingRecord> due = {};  // delayed records, in the order of the batch
  // Dead letters, or else results.
  std::string group = {};
  bool copies_records = false;
  std::vector<share::Part> letters = {};  // rising; all are kArchiving
  // Letters that are sent back; `group` keeps the position. The plan has their batch, since part of its content may
  // come from other partitions.
  Slice batch = {};
  Offset group_start{0};  // behind the last of them; the group's window begins anew there
  std::vector<share::Part> sent_back =
      {};  // in place of that, which only early releases wrote: they are finished in the window

  bool is_delay() const { return !due.empty(); }
  bool is_redrive() const { return !batch.empty(); }
  bool has_results() const { return !letters.empty() && letters.front().has_result(); }
  // Of the records that are read from the log; not for a redrive.
  Offset first_offset() const;
  Offset last_offset() const;
  share::Change share_change() const;  // finishes the letters in their group's window
  friend bool operator==(const MovePlan&, const MovePlan&) = default;
};

// The target has committed the plan's batch.
struct EndMove {
  std::uint64_t number = 0;
  friend bool operator==(const EndMove&, const EndMove&) = default;
};

// These records wait no longer, and are never copied.
struct CancelRecords {
  std::int64_t token = 0;  // of the request; 0: none
  std::vector<WaitingRecord> records;
  friend bool operator==(const CancelRecords&, const CancelRecords&) = default;
};

// From now on a queue sets no job aside. Those from Moves::scheduled_end() on wait at their own offsets.
struct KeepJobsInPlace {
  friend bool operator==(const KeepJobsInPlace&, const KeepJobsInPlace&) = default;
};

// Like CancelRecords, and some of the records are delayed jobs in their places. No group ever gets those.
struct CancelJobs {
  CancelRecords cancel;
  Offset forget_below;                 // the leader's log begins there
  std::vector<share::Change> changes;  // they finish the jobs in the groups that have begun
  friend bool operator==(const CancelJobs&, const CancelJobs&) = default;
};

// Each read() is false on bytes that its write() does not make.
void write(ByteWriter& out, const ScheduleRecords& schedule);
bool read(ByteReader& in, ScheduleRecords& schedule);
// The long form has the fields of a redrive.
enum class PlanForm : std::uint8_t { kShort, kLong };
void write(ByteWriter& out, const MovePlan& plan, PlanForm form);
bool read(ByteReader& in, MovePlan& plan, PlanForm form);
void write(ByteWriter& out, const CancelRecords& cancel);
bool read(ByteReader& in, CancelRecords& cancel);
void write(ByteWriter& out, const CancelJobs& jobs);
bool read(ByteReader& in, CancelJobs& jobs);

}  // namespace kontiki::partition
