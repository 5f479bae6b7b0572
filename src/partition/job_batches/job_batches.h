// JobBatches: the batches of a queue, with their members and followers. It follows the changes of the queue's own group.
// A plain value, a function of the log; part of Partition. It never holds a follower back: the leader's index does that.
// Design: docs/design/jobs.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "model/offset_gaps.h"
#include "partition/job_batches/forgotten_job_batches.h"
#include "partition/job_batches/job_batch_commands.h"
#include "share/change.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::partition {

// The fate of a follower whose batch has no unfinished member.
enum class Fate : std::uint8_t { kRuns, kDies, kIsCancelled };
Fate fate_of(When when, const RunTally& members);

class JobBatches {
 public:
  // Applying a command depends on these, so they never change.
  static constexpr std::int64_t kBatchesMax = 100'000;
  static constexpr std::int64_t kRunsMax = 1'000'000;
  static constexpr std::int64_t kKeptMs = 86'400'000;
  static constexpr std::int64_t kFailedKeptMs = 30 * kKeptMs;
  static constexpr std::int64_t kLeastKeptMs = 120'000;

  struct Batch {
    std::string name = {};
    // This is 0 until a command with a time follows the end of its last member or follower.
    std::int64_t ended_ms = 0;
    friend bool operator==(const Batch&, const Batch&) = default;
  };
  // This is what the partition knows about the jobs of group(). The window may be null.
  struct Jobs {
    const share::Window* window;
    const OffsetGaps& gaps;
    Offset log_start;
  };

  bool is_empty() const { return batches_.empty() && !announced_ && !unseen_ && forgotten_.size() == 0; }
  const std::string& group() const { return group_; }
  const std::map<JobBatchNumber, Batch>& all() const { return batches_; }
  std::optional<JobBatchNumber> find(std::string_view name) const;
  // These are the known batches FLOW/1, FLOW/2 and so on, in no order.
  std::vector<JobBatchNumber> steps_of(std::string_view flow) const;
  // The queue has forgotten members of this batch for room, although it still has their results.
  bool lacks_members(std::string_view name) const { return forgotten_.contains(name); }
  const JobRuns& members() const { return members_; }
  const JobRuns& followers() const { return followers_; }
  const JobRuns& runs(bool of_followers) const { return of_followers ? followers_ : members_; }
  // These batches have a waiting follower, and no unfinished member.
  const std::set<JobBatchNumber>& due() const { return due_; }
  // A copy has passed some of these offsets without a record, and has got no page of their members yet.
  const std::optional<OffsetGap>& unseen() const { return unseen_; }
  // The two counts fit if so many ended batches are forgotten at that time as may be.
  bool has_room(std::int64_t new_batches, std::int64_t new_runs, std::int64_t at_ms) const;
  bool is_changed_by(const ForgetJobBatches& forget) const;
  // This is an estimate of the memory.
  std::size_t bytes() const;

  void announce(JoinJobBatches join);
  void drop_announcement();
  // The log has got the offsets from `base` to before `end`. Their records may be lost.
  void take_records(Offset base, Offset end, bool has_records);
  // The window does not have the change yet. With `keeps_outcomes`, the jobs have ended in another cluster.
  void follow(const share::Change& change, const OffsetGaps& gaps, bool keeps_outcomes);
  void lose(const OffsetGap& gap, bool keeps_outcomes);
  void apply(const JobBatchPage& page, const Jobs& jobs);
  void apply(const ForgetJobBatches& forget);
  void promote();

  // The bytes of write() then need a snapshot of level 12.
  bool has_level12_state() const;
  void write(ByteWriter& out) const;
  // Returns false, and leaves an unspecified value, for bytes that write() does not make.
  bool read(ByteReader& in, bool is_of_level12);
  friend bool operator==(const JobBatches& a, const JobBatches& b);

  // Names the first invariant that does not hold. It is empty if all do.
  std::string broken_invariant() const;

 private:
  struct Fields;
  using Ended = std::set<std::pair<std::int64_t, JobBatchNumber>>;
  enum class End : std::uint8_t { kAccepted, kDead, kOther, kElsewhere };

  JobBatchNumber find_or_add(const std::string& name, JobBatchNumber wanted);
  void forget_earlier_runs(const JoinJobBatches& join);
  void join(const JoinJobBatches::Jobs& jobs, bool as_followers, Offset log_end, bool notes_first_adds);
  void end_jobs(Offset first, Offset last, End end);
  void open_jobs(JobRuns& runs, Offset first, Offset last, bool is_open);
  void begin_anew(Offset start, const OffsetGaps& gaps, End below_start);
  void date_ended(std::int64_t at_ms);
  bool is_full() const;
  std::optional<JobBatchNumber> oldest_beyond(std::int64_t due_ms,
                                              const ForgetJobBatches::Needs& needs) const;
  std::optional<JobBatchNumber> oldest_to_forget(const ForgetJobBatches& forget) const;
  void forget_oldest(JobBatchNumber number, const ForgetJobBatches& forget);
  void forget(JobBatchNumber number);
  // Each change of runs ends with this call, which brings the derived members up to date.
  void settle();
  void sort_in(JobBatchNumber number);

  // Invariant: it is empty exactly if is_empty().
  std::string group_;
  // Invariant: each has a run, and each run has its batch here.
  std::map<JobBatchNumber, Batch> batches_;
  JobRuns members_;
  JobRuns followers_;
  std::optional<JoinJobBatches> announced_;
  std::optional<OffsetGap> unseen_;
  ForgottenJobBatches forgotten_;

  // The further members are derived.
  std::map<std::string, JobBatchNumber, std::less<>> numbers_;
  std::size_t name_bytes_ = 0;
  std::set<JobBatchNumber> due_;
  std::set<JobBatchNumber> undated_;
  // The dated batches stand here by their ends. The second set has those with a failure.
  std::array<Ended, 2> ended_;
};

}  // namespace kontiki::partition
