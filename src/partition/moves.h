// Moves: the records that have to leave a partition for another one, and the newest batch that came from each
// other partition. A plain value, a function of the log; part of Partition. See docs/design/queues.md.
#pragma once

#include "model/record_batch.h"
#include "partition/move_commands.h"
#include "partition/scheduled_jobs.h"
#include "partition/waiting_records.h"
#include "share/offset_bitmap.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::partition {

inline constexpr std::int64_t kWaitingRecordsMax = 1'000'000;  // beyond, Produce is refused
inline constexpr std::int64_t kUnnotedRecordsMax = 10'000;  // that a queue's leader reads without a command
inline constexpr std::size_t kOpenPlansMax = 5;             // further moves wait
inline constexpr std::size_t kCancelTokensMax = 256;        // beyond, the oldest is forgotten

inline constexpr std::size_t kCancelledJobsBytesMax = 4u << 20;  // beyond, the oldest are forgotten

// The producer's stamp of a moved batch names the source partition and the plan. Its epoch is negative, which
// Partition::admit refuses: no client can write such a batch.
ProducerStamp move_stamp(LogId source, std::uint64_t number);
std::optional<std::uint64_t> move_number(const RecordBatchView& batch);  // none: the batch was not moved
// Of a batch that was moved in another cluster, and mirrored. It names the metadata's log, which moves nothing.
inline ProducerStamp copied_move_stamp() {
  return move_stamp(kMetadataLog, 0);
}
// A copy of a moved batch that asks its target to use the reserve of its disks. The mark stands in place of the
// leader epoch, which the target overwrites; an older release ignores it.
Slice marked_as_freeing_room(const Slice& batch);
bool frees_room(const RecordBatchView& batch);

class Moves {
 public:
  // ---- as a source ----
  Offset scheduled_end() const { return scheduled_end_; }
  const WaitingRecords& waiting() const { return waiting_; }
  const std::vector<MovePlan>& plans() const { return plans_; }  // the open ones
  std::uint64_t last_number() const { return last_number_; }
  // No record below this offset waits or is planned; share::kOffsetMax if there is none at all.
  Offset needed_from() const;
  // No record waits from `from` up to the result, which is scheduled_end() at most, unless `from` lies beyond.
  Offset next_waiting(Offset from) const;
  std::int64_t waiting_in(Offset from, Offset to) const;  // of the offsets [from, to)
  // How many records the request with this token has cancelled; none if it is not known.
  std::optional<std::uint32_t> cancelled_by(std::int64_t token) const;
  void apply(const ScheduleRecords& schedule);
  void apply(const MovePlan& plan);
  void apply(const EndMove& end);
  void apply(const CancelRecords& cancel);
  void delete_below(Offset offset);

  // ---- as a queue whose jobs wait in their places ----
  bool keeps_jobs_in_place() const { return keeps_jobs_in_place_; }
  bool is_cancelled_job(Offset offset) const { return cancelled_jobs_.contains(offset); }
  std::optional<Offset> next_cancelled_job(Offset from) const { return cancelled_jobs_.next(from); }
  void apply(const KeepJobsInPlace&) { keeps_jobs_in_place_ = true; }
  void apply(const CancelJobs& jobs);
  // This part is saved apart from the rest, since older snapshots lack it.
  bool has_jobs_state() const { return keeps_jobs_in_place_ || !cancelled_jobs_.empty(); }
  void write_jobs(ByteWriter& out) const;
  bool read_jobs(ByteReader& in);

  // ---- as a target ----
  std::uint64_t newest_from(ProducerId source) const;  // the number of its plan; 0: none
  bool has_arrivals() const { return !arrived_.empty(); }
  void arrived(ProducerId source, std::uint64_t number) { arrived_[source] = number; }

  // ---- as the target of schedules ----
  std::int64_t last_time_of(Index schedule) const;     // the planned time of its newest job; 0: none is known
  std::int64_t done_until(Index schedule) const;       // no time up to this one may get a job any more
  std::vector<Index> known_schedules() const;          // that have a last time, a skipped time or a run
  std::int64_t skipped_time_of(Index schedule) const;  // the newest; 0: none
  std::uint64_t runs_of(Index schedule) const;
  void apply(const SkipTime& skip);
  std::int64_t done_until(Index schedule, std::string_view name) const;  // also by the jobs of a mirror
  void apply(const ForgetSchedules& forget);

  bool is_empty() const { return *this == Moves(); }
  // The long form has redrives and the tokens of cancellations.
  PlanForm shortest_form() const;
  bool has_queue_plans() const;  // open ones that only brokers of level 4 read
  void write(ByteWriter& out, PlanForm form) const;
  bool read(ByteReader& in,
            PlanForm form);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const Moves&, const Moves&) = default;

 private:
  void insert(const WaitingRecord& record);
  void erase(const std::vector<WaitingRecord>& records);

  Offset scheduled_end_{0};
  WaitingRecords waiting_;
  std::uint64_t last_number_ = 0;
  std::vector<MovePlan> plans_;  // Invariant: no two have the same target.
  std::map<ProducerId, std::uint64_t>
      arrived_;  // one for each partition that ever moved records here, and each known schedule
  std::vector<std::pair<std::int64_t, std::uint32_t>> cancelled_;  // tokens and counts, oldest first
  bool keeps_jobs_in_place_ = false;
  share::OffsetBitmap cancelled_jobs_;      // for groups that begin later
  std::map<Offset, std::uint64_t> blocks_;  // Derived: a bit for each waiting record, in blocks of offsets.
};

}  // namespace kontiki::partition
