#include "broker/queue/doubtful_followers.h"

#include <algorithm>

namespace kontiki::broker {

DoubtfulFollowers::DoubtfulFollowers(const partition::Partition& state, const std::string& group,
                                     Offset first, Offset from)
    : batches_(group == state.batches().group() ? &state.batches() : nullptr), first_(first), from_(from) {
  const share::Window* window = state.share_groups().find(group);
  if (batches_ == nullptr || window == nullptr) return;
  const auto add = [this](Offset begin, Offset last) {
    const partition::JobRuns& members = batches_->members();
    for (auto run = members.next(begin); run && run->first <= last; run = members.next(run->last + 1))
      moving_.insert(run->state.batch);
  };
  for (const std::set<Offset>* ranges : {&window->results(), &window->archiving()})
    for (const Offset begin : *ranges) add(begin, window->ranges().at(begin).last);
  for (const partition::MovePlan& plan : state.moves().plans())
    if (plan.group == group)
      for (const share::Part& part : plan.letters) add(part.first, part.last);
}

// Only this page, and the time before the listing, can vouch for the end of a member.
bool DoubtfulFollowers::is_doubtful(const partition::JobRun& followers) const {
  const partition::JobBatchNumber batch = followers.state.batch;
  const partition::JobRuns& members = batches_->members();
  const auto listed_earlier = members.next_of(batch, first_);
  return members.tally_of(batch).open > 0 || moving_.contains(batch) ||
         (listed_earlier && listed_earlier->first < from_) || members.next_of(batch, followers.first);
}

bool DoubtfulFollowers::limit(Offset first, Offset& last) const {
  const auto followers = batches_ == nullptr ? std::nullopt : batches_->followers().next(first);
  if (!followers || followers->first > last) return false;
  if (followers->first > first) {
    last = followers->first - 1;
    return false;
  }
  last = std::min(last, followers->last);
  return is_doubtful(*followers);
}

}  // namespace kontiki::broker
