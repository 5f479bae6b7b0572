#include "partition/job_batches/pending_joins.h"

namespace kontiki::partition {

void PendingJoins::add(const JoinJobBatches& join) {
  for (const JoinJobBatches::Jobs& jobs : join.jobs) {
    if (!jobs_.emplace(jobs.last, jobs).second) continue;
    ++members_[jobs.batch];
    if (!jobs.after.empty()) followers_.emplace(jobs.after, jobs.last);
  }
}

void PendingJoins::forget_below(Offset offset) {
  for (; !jobs_.empty() && jobs_.begin()->first < offset; jobs_.erase(jobs_.begin())) {
    const JoinJobBatches::Jobs& jobs = jobs_.begin()->second;
    const auto batch = members_.find(jobs.batch);
    if (--batch->second == 0) members_.erase(batch);
    followers_.erase({jobs.after, jobs.last});
  }
}

bool PendingJoins::has_jobs_of_flow(std::string_view flow) const {
  // The colon follows the digits.
  const std::string first = std::string(flow) + "/0", end = std::string(flow) + "/:";
  for (auto at = members_.lower_bound(first); at != members_.end() && at->first < end; ++at)
    if (is_step_of(flow, at->first)) return true;
  for (auto at = followers_.lower_bound({first, Offset(0)}); at != followers_.end() && at->first < end; ++at)
    if (is_step_of(flow, at->first)) return true;
  return false;
}

std::vector<const JoinJobBatches::Jobs*> PendingJoins::followers_of(const std::string& batch) const {
  std::vector<const JoinJobBatches::Jobs*> found;
  for (auto at = followers_.lower_bound({batch, Offset(0)}); at != followers_.end() && at->first == batch;
       ++at)
    found.push_back(&jobs_.at(at->second));
  return found;
}

std::string_view PendingJoins::batch_of(Offset job) const {
  const auto at = jobs_.lower_bound(job);
  return at == jobs_.end() || at->second.first > job ? std::string_view() : at->second.batch;
}

}  // namespace kontiki::partition
