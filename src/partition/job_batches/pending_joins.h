// PendingJoins: the members and followers that a leader has proposed, and not applied yet. Part of Partition, and
// dropped with the lead. The replica's uncommitted bytes bound it.
#pragma once

#include "partition/job_batches/job_batch_commands.h"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::partition {

class PendingJoins {
 public:
  void add(const JoinJobBatches& join);
  void forget_below(Offset offset);

  // Each of these rows may become a run of members and one of followers, and may begin two batches.
  std::int64_t rows() const { return std::ssize(jobs_); }
  bool has_members_of(std::string_view batch) const { return members_.contains(batch); }
  // It is true if a row joins or follows a step of this flow.
  bool has_jobs_of_flow(std::string_view flow) const;
  // The rows are valid until the next change.
  std::vector<const JoinJobBatches::Jobs*> followers_of(const std::string& batch) const;
  // It is empty if the job is no pending member.
  std::string_view batch_of(Offset job) const;

 private:
  // The key is the last offset.
  std::map<Offset, JoinJobBatches::Jobs> jobs_;
  // Invariant: it counts the rows of jobs_ by their batch.
  std::map<std::string, std::int64_t, std::less<>> members_;
  // Invariant: it has the followed batch and the key of each row of followers in jobs_.
  std::set<std::pair<std::string, Offset>> followers_;
};

}  // namespace kontiki::partition
