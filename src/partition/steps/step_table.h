// StepTable: where the steps of a queue's unfinished jobs stand in the log, and what these jobs wait for. It has no names and
// no values. A plain value, a function of the log; part of partition::Partition.
// Design: docs/design/steps.md. Encoding: docs/format/steps.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/job_step.h"
#include "partition/steps/step_commands.h"
#include "share/change.h"
#include "share/offset_bitmap.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::partition {

// One step of one job. A million jobs may sleep, so it is small.
struct StepPlace {
  // This entry is a SaveSteps with the step. A later command may have changed `state` and `has_failed`.
  Index entry;
  StepKey key = 0;
  // This is counted_bytes_of() the step.
  std::uint32_t value_bytes = 0;
  // The job lies so far behind the first offset of its block.
  std::uint8_t in_block = 0;
  StepKind kind = StepKind::kValue;
  StepState state = StepState::kDone;
  bool is_awaited : 1 = false;
  bool has_failed : 1 = false;

  bool is_replaceable() const {
    return state == StepState::kOpen || state == StepState::kFailed || kind == StepKind::kCursor;
  }
  friend bool operator==(const StepPlace&, const StepPlace&) = default;
};

// So many bytes of the step count against the job's limit.
std::uint32_t counted_bytes_of(const JobStep& step);

// How many jobs wait, by the kind that awaited_by() tells.
struct WaitingJobs {
  std::int64_t for_sleep = 0;
  std::int64_t for_signal = 0;
  std::int64_t for_children = 0;

  std::int64_t all() const { return for_sleep + for_signal + for_children; }
  friend bool operator==(const WaitingJobs&, const WaitingJobs&) = default;
};

class StepTable {
 public:
  // From this size on, the leader lets no further job begin with steps. That bounds the partition's snapshot.
  static constexpr std::size_t kBytesMax = 64u << 20;
  // From this size on, it takes no steps from a backup or a mirror's source. A copy also has jobs that are finished there.
  static constexpr std::size_t kCarriedBytesMax = kBytesMax * 3 / 2;

  bool is_empty() const { return blocks_.empty(); }
  const std::string& group() const { return group_; }
  // The ended ones come in the order of their ends. All are valid until the next change.
  std::span<const StepPlace> places_of(Offset job) const;
  const StepPlace* find(Offset job, StepKey key) const;
  // The first job with steps from this offset on.
  std::optional<Offset> next_job(Offset from) const;
  // Of several kinds, a signal comes before a call, and that before a sleep. None: the job does not wait.
  std::optional<StepKind> awaited_by(Offset job) const;
  // Whether the job has a step for which it can have waited.
  bool has_waits(Offset job) const;
  const WaitingJobs& waiting() const { return waiting_; }
  // These jobs wait, although their wait has ended. The leader makes them ready.
  const share::OffsetBitmap& due() const { return due_; }
  // How many of these entries of the log have a step of the table.
  std::int64_t live_entries_in(Index first, Index last) const;
  std::optional<Index> next_live_entry(Index from) const;
  // The newest of those, or 0.
  Index newest_entry() const;
  // This is an estimate of the memory.
  std::size_t bytes() const;

  // The caller has checked that the job is not finished.
  void apply(const SaveSteps& save, Index entry);
  // Call it before `window` gets the change. The jobs of a plan keep their steps, so its change does not come here.
  void follow(const share::Change& change, const share::Window* window);
  void drop(Offset first, Offset last);

  void write(ByteWriter& out) const;
  // Returns false, and leaves an unspecified value, on bytes that write() does not make.
  bool read(ByteReader& in);
  friend bool operator==(const StepTable&, const StepTable&) = default;

  // Names the first invariant that does not hold. It is empty if all do.
  std::string broken_invariant() const;

 private:
  static constexpr std::int64_t kBlockJobs = 16;
  using Places = std::vector<StepPlace>;

  // Lets `change` edit the places of one job, and keeps all that is derived up to date.
  template <class Edit>
  void edit(Offset job, Edit change);
  void count(std::span<const StepPlace> places, std::int64_t sign);
  void end_waits(Offset first, Offset last);

  std::string group_;
  // By their first offsets. Invariant: none is empty, and each is ordered by job. A job has each key once.
  std::map<Offset, Places> blocks_;
  // Invariant: each of these jobs has an awaited step.
  share::OffsetBitmap due_;

  // Derived. The bitmap has indexes in place of offsets.
  share::OffsetBitmap entries_;
  WaitingJobs waiting_;
  std::int64_t places_ = 0;
};

}  // namespace kontiki::partition
