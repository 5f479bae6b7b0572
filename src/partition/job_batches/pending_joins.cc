#include "partition/job_batches/pending_joins.h"

namespace kontiki::partition {

void PendingJoins::add(const JoinJobBatches& join) {
  for (const JoinJobBatches::Jobs& jobs : join.jobs)
    if (jobs_.emplace(jobs.last, jobs).second) ++members_[jobs.batch];
}

void PendingJoins::forget_below(Offset offset) {
  for (; !jobs_.empty() && jobs_.begin()->first < offset; jobs_.erase(jobs_.begin())) {
    const auto batch = members_.find(jobs_.begin()->second.batch);
    if (--batch->second == 0) members_.erase(batch);
  }
}

std::string_view PendingJoins::batch_of(Offset job) const {
  const auto at = jobs_.lower_bound(job);
  return at == jobs_.end() || at->second.first > job ? std::string_view() : at->second.batch;
}

}  // namespace kontiki::partition
