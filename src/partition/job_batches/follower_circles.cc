#include "partition/job_batches/follower_circles.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::partition {
namespace {

// A depth-first search from each batch to the batches that wait for it.
class CircleSearch {
 public:
  CircleSearch(const JobBatches& batches, const PendingJoins& pending, const JoinJobBatches& join)
      : batches_(batches), pending_(pending) {
    for (const JoinJobBatches::Jobs& jobs : join.jobs)
      if (!jobs.batch.empty() && !jobs.after.empty())
        new_links_[jobs.after].push_back({jobs.batch, jobs.earlier == kNoOffset ? jobs.first : kNoOffset});
  }

  std::optional<Offset> search_from(std::string_view batch) {
    if (!depths_.contains(batch)) enter({batch, kNoOffset});
    while (!path_.empty()) {
      Visit& top = path_.back();
      if (top.links.empty()) {
        depths_[top.batch] = kLeft;
        path_.pop_back();
        continue;
      }
      const Link link = top.links.back();
      top.links.pop_back();
      const auto seen = depths_.find(link.batch);
      if (seen == depths_.end()) {
        enter(link);
      } else if (seen->second != kLeft) {
        if (link.new_job != kNoOffset) return link.new_job;
        // An earlier release may have stored a circle, which is no fault of the new jobs.
        if (top.new_depth > seen->second) return top.new_job;
      }
    }
    return std::nullopt;
  }

 private:
  static constexpr std::size_t kLeft = SIZE_MAX;

  // A follower is a member of this batch. The offset is kNoOffset unless the follower is new.
  struct Link {
    std::string_view batch;
    Offset new_job;
  };
  struct Visit {
    std::string_view batch;
    std::vector<Link> links;
    // This is the last new job on the path, and the depth to which it has led.
    Offset new_job;
    std::size_t new_depth;
  };

  void enter(const Link& link) {
    Visit visit{link.batch, links_of(link.batch), link.new_job, path_.size()};
    if (link.new_job == kNoOffset && !path_.empty()) {
      visit.new_job = path_.back().new_job;
      visit.new_depth = path_.back().new_depth;
    }
    depths_[link.batch] = path_.size();
    path_.push_back(std::move(visit));
  }

  std::vector<Link> links_of(std::string_view batch) const {
    std::vector<Link> links;
    if (const auto added = new_links_.find(batch); added != new_links_.end()) links = added->second;
    for (const JoinJobBatches::Jobs* jobs : pending_.followers_of(std::string(batch)))
      if (!jobs->batch.empty()) links.push_back({jobs->batch, kNoOffset});
    const auto number = batches_.find(batch);
    if (!number) return links;
    for (auto run = batches_.followers().next_waiting_of(*number, Offset(0)); run;
         run = batches_.followers().next_waiting_of(*number, run->last + 1))
      for (auto member = batches_.members().next(run->first); member && member->first <= run->last;
           member = batches_.members().next(member->last + 1))
        links.push_back({batches_.all().at(member->state.batch).name, kNoOffset});
    return links;
  }

  const JobBatches& batches_;
  const PendingJoins& pending_;
  // The key is the followed batch.
  std::map<std::string_view, std::vector<Link>> new_links_;
  std::vector<Visit> path_;
  // It has the place in path_ of each visited batch, or kLeft.
  std::map<std::string_view, std::size_t> depths_;
};

}  // namespace

std::optional<Offset> job_that_closes_circle(const JobBatches& batches, const PendingJoins& pending,
                                             const JoinJobBatches& join) {
  CircleSearch search(batches, pending, join);
  for (const JoinJobBatches::Jobs& jobs : join.jobs)
    if (!jobs.batch.empty() && !jobs.after.empty())
      if (const auto job = search.search_from(jobs.batch)) return job;
  return std::nullopt;
}

}  // namespace kontiki::partition
