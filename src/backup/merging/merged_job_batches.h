// MergedJobBatches: how a merge brings back the members and followers of batches. Each job takes the place of a failed one in
// the cluster's batch, and a follower comes behind its members. See docs/design/backup.md.
//
// Pure; owned by one `kontiki restore --merge`. It takes about 100 bytes for each of these jobs.
#pragma once

#include "backup/merging/job_states.h"
#include "backup/merging/present_jobs.h"
#include "model/job_batch_headers.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace kontiki::backup {

class MergedJobBatches {
 public:
  // No batch knows this offset. A member that names it joins nothing, and a follower waits for `job run`.
  static constexpr std::int64_t kNoPlace = INT64_MAX / 2;

  struct Decision {
    // It is false for a job that the batch has as accepted, and for a dead follower that stays dead.
    bool is_added = true;
    // The job replaces the one at this offset.
    std::int64_t place = kNoPlace;
    // The merge reads the backup once for each pass.
    std::size_t pass = 0;
  };
  // These are the added jobs without a place.
  struct Strays {
    std::size_t members = 0, followers = 0;
    std::string some_batch;
  };

  // The states are those of the backup and of the cluster. With `is_made_anew` the saved offsets name other jobs there.
  // `with_letters` has the offsets of the jobs with an open letter. All three must live until seal() returns.
  MergedJobBatches(const JobStates& saved, const JobStates& present,
                   const std::set<std::int64_t>& with_letters, bool is_made_anew)
      : saved_(saved), present_(present), with_letters_(with_letters), is_made_anew_(is_made_anew) {}

  // Both take jobs that were unfinished at the backup, by rising lines. seal() follows them.
  void add_lacking(std::int64_t line, const RecordView& job);
  // The follower has become a dead letter, because a member had failed. It returns if `may_return`, and if all
  // failed members do.
  void add_dead(std::int64_t line, const RecordView& job, const PresentJobs::DeadFollower& dead,
                bool may_return);
  void seal();

  // Null for a line that was not added.
  const Decision* decision_for(std::int64_t line) const;
  std::size_t passes() const { return first_lines_.size(); }
  // All lines up to the result belong to this pass, or to earlier ones.
  std::int64_t done_after(std::size_t pass) const;
  // These letters are those of followers that have returned, in this run or in a killed one.
  const std::vector<PresentJobs::DeadFollower>& stale_letters() const { return stale_letters_; }
  Strays strays() const;

 private:
  struct Batch {
    std::string_view name;
    // These are the indexes in jobs_ of its followers.
    std::vector<std::size_t> followers = {};
    // So many members in jobs_ have no decision yet.
    std::size_t undecided = 0;
    // So many failed members of the cluster have no replacement yet.
    std::int64_t failed = 0;
    bool has_stray = false;
    // The last added member has this pass and line.
    std::pair<std::size_t, std::int64_t> last = {};
  };
  // The batch that a job joins, the one that it follows, and its `when`. A missing batch is null.
  using Role = std::tuple<Batch*, Batch*, std::int64_t>;
  struct Job {
    std::int64_t line = 0;
    Role role;
    Decision decision = {};
    std::optional<PresentJobs::DeadFollower> dead = {};
    bool is_decided = false;
  };

  Batch* batch_named(std::optional<std::string_view> name);
  Role role_of(const RecordView& job);
  Role role_at(std::int64_t offset);
  static bool is_for_failure(const Role& role);
  bool has_failed_at(std::int64_t offset) const;
  void count_failures();
  std::set<std::string_view> unchanged_batches() const;
  void find_other_places();
  void decide(Job& job, std::vector<Batch*>& complete);
  void check_invariants() const;

  const JobStates& saved_;
  const JobStates& present_;
  const std::set<std::int64_t>& with_letters_;
  const bool is_made_anew_;

  std::map<std::string, Batch, std::less<>> batches_;
  // Invariant: the lines rise. Once sealed, no two added jobs replace the same job, and a follower with a place comes behind
  // all added members of its batch, which have places too.
  std::vector<Job> jobs_;
  std::vector<PresentJobs::DeadFollower> stale_letters_;
  // This has the first line of each pass.
  std::vector<std::int64_t> first_lines_{0};
};

}  // namespace kontiki::backup
