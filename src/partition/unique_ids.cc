#include "partition/unique_ids.h"

#include <algorithm>

namespace kontiki::partition {

bool UniqueIds::has_expired(std::int64_t at_ms, std::int64_t now_ms, std::int64_t window_ms) {
  return at_ms <= now_ms - window_ms || at_ms >= now_ms + window_ms;
}

std::optional<UniqueIds::Known> UniqueIds::find(const IdHash& id) const {
  const auto newest = newest_.find(id);
  if (newest == newest_.end()) return std::nullopt;
  const Job& job = *std::ranges::lower_bound(jobs_, newest->second, {}, &Job::offset);
  const auto open = undecided_.find(job.offset);
  return Known{job.offset, job.at_ms, open == undecided_.end() ? kNoProducer : open->second};
}

std::vector<Offset> UniqueIds::decided_in(Offset from, Offset to) const {
  std::vector<Offset> offsets;
  auto job = std::ranges::lower_bound(jobs_, from, {}, &Job::offset);
  for (; job != jobs_.end() && job->offset < to; ++job)
    if (!undecided_.contains(job->offset)) offsets.push_back(job->offset);
  return offsets;
}

Offset UniqueIds::list(Offset from, Offset to, std::size_t count_max, IdRule rule,
                       std::vector<KeptId>& out) const {
  auto job = std::ranges::lower_bound(jobs_, from, {}, &Job::offset);
  for (; job != jobs_.end() && job->offset < to; ++job, --count_max) {
    if (count_max == 0) return job->offset;
    const auto open = undecided_.find(job->offset);
    out.push_back(
        {job->offset, job->id, rule, job->at_ms, open == undecided_.end() ? kNoProducer : open->second});
  }
  return to;
}

UniqueIds::Expired UniqueIds::expired(std::int64_t now_ms, std::int64_t window_ms,
                                      std::size_t count_max) const {
  Expired oldest;
  for (const Job& job : jobs_) {
    if (oldest.count == count_max || !has_expired(job.at_ms, now_ms, window_ms)) break;
    oldest = {job.offset + 1, oldest.count + 1};
  }
  return oldest;
}

void UniqueIds::add(std::span<const UniqueJobs::Id> ids, std::int64_t at_ms, Offset base_offset,
                    ProducerId transaction) {
  for (const UniqueJobs::Id& id : ids) {
    const Offset offset = base_offset + std::int64_t{id.place};
    jobs_.push_back({id.hash, offset, at_ms});
    newest_[id.hash] = offset;
    if (transaction != kNoProducer) undecided_.emplace_hint(undecided_.end(), offset, transaction);
  }
}

void UniqueIds::end_transaction(ProducerId producer, Offset first_offset, bool aborts) {
  const auto is_aborted = [&](const Job& job) {
    const auto open = undecided_.find(job.offset);
    return open != undecided_.end() && open->second == producer;
  };
  if (aborts) {
    const auto first = std::ranges::lower_bound(jobs_, first_offset, {}, &Job::offset);
    for (auto at = first; at != jobs_.end(); ++at)
      if (is_aborted(*at)) unlist(*at);
    jobs_.erase(std::remove_if(first, jobs_.end(), is_aborted), jobs_.end());
  }
  for (auto at = undecided_.lower_bound(first_offset); at != undecided_.end();)
    at = at->second == producer ? undecided_.erase(at) : std::next(at);
}

void UniqueIds::replace(Offset from, Offset to, std::span<const KeptId> ids) {
  const auto first = std::ranges::lower_bound(jobs_, from, {}, &Job::offset);
  const auto end = std::ranges::lower_bound(jobs_, to, {}, &Job::offset);
  for (auto at = first; at != end; ++at) unlist(*at);
  undecided_.erase(undecided_.lower_bound(from), undecided_.lower_bound(to));
  std::vector<Job> jobs;
  for (const KeptId& id : ids) {
    jobs.push_back({id.hash, id.offset, id.at_ms});
    Offset& newest = newest_.try_emplace(id.hash, id.offset).first->second;
    newest = std::max(newest, id.offset);
    if (id.transaction != kNoProducer) undecided_.emplace(id.offset, id.transaction);
  }
  if (std::ssize(jobs) == end - first)
    std::ranges::copy(jobs, first);
  else
    jobs_.insert(jobs_.erase(first, end), jobs.begin(), jobs.end());
}

void UniqueIds::keep_newest(std::size_t count) {
  if (jobs_.size() > count) forget_below(jobs_[jobs_.size() - count - 1].offset + 1);
}

void UniqueIds::forget_below(Offset offset) {
  for (; !jobs_.empty() && jobs_.front().offset < offset; jobs_.pop_front()) unlist(jobs_.front());
  undecided_.erase(undecided_.begin(), undecided_.lower_bound(offset));
  release_spare_buckets(newest_);
}

void UniqueIds::forget(std::vector<Offset> offsets) {
  if (offsets.empty()) return;
  std::ranges::sort(offsets);
  const auto is_named = [&](const Job& job) { return std::ranges::binary_search(offsets, job.offset); };
  const auto first = std::ranges::lower_bound(jobs_, offsets.front(), {}, &Job::offset);
  const auto end = std::ranges::upper_bound(jobs_, offsets.back(), {}, &Job::offset);
  for (auto at = first; at != end; ++at)
    if (is_named(*at)) unlist(*at);
  jobs_.erase(std::remove_if(first, end, is_named), end);
}

// A later job may have the same id, if this one had expired by then.
void UniqueIds::unlist(const Job& job) {
  const auto newest = newest_.find(job.id);
  if (newest != newest_.end() && newest->second == job.offset) newest_.erase(newest);
}

}  // namespace kontiki::partition
