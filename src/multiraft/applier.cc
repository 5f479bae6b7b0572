#include "multiraft/applier.h"

#include "multiraft/shard_parts.h"

#include <utility>

namespace kontiki::multiraft {
namespace {

// Applied of a group in one go; then others get their turn. What stands in segments may have to come from the
// device, and everything else on the shard, heartbeats included, waits meanwhile: of that, it is for all
// groups together.
constexpr std::size_t kApplyBytes = 4u << 20;

}  // namespace

void Applier::notify(Group& group) {
  if (!group.state.notified) notified_.push_back(group.id());
  group.state.notified = true;
  shard_.loop.schedule_turn();
}

// What is left for later turns: groups that got nothing in this one go first, and before all others those
// that are led here, since clients wait for them.
void Applier::deliver_notices() {
  reader_.refill(kApplyBytes);
  std::vector<GroupId> served;
  std::size_t left = shard_.options.groups_at_once;
  for (GroupId id : std::exchange(notified_, {})) {
    Group* group = shard_.find(id);
    if (group == nullptr) continue;
    if (left == 0) {
      notified_.push_back(id);
      continue;
    }
    const Index before = group->state.applied;
    if (!group->state.apply_paused) deliver_notices(*group);
    group = shard_.find(id);
    if (group == nullptr) continue;
    group->state.notified = !group->state.notices.empty() && !group->state.apply_paused;
    if (group->state.notified) (group->state.applied == before ? notified_ : served).push_back(id);
    if (!group->state.notified || group->state.applied != before) --left;
  }
  notified_.insert(notified_.end(), served.begin(), served.end());
  if (notified_.empty()) return;
  std::vector<GroupId> led, others;
  for (GroupId id : notified_) {
    const Group* group = shard_.find(id);
    (group != nullptr && group->is_leader() ? led : others).push_back(id);
  }
  notified_ = std::move(led);
  notified_.insert(notified_.end(), others.begin(), others.end());
  shard_.loop.schedule_turn();
}

// As far as it goes in this turn.
void Applier::deliver_notices(Group& group) {
  while (!group.state.notices.empty()) {
    if (const auto* range = std::get_if<raft::CommitRange>(&group.state.notices.front())) {
      if (!apply(group, range->to)) return;
      // Meanwhile the range may have grown, or the group been given up.
      const auto* done = group.state.notices.empty()
                             ? nullptr
                             : std::get_if<raft::CommitRange>(&group.state.notices.front());
      if (done != nullptr && done->to <= group.state.applied) group.state.notices.pop_front();
      continue;
    }
    if (const auto* read = std::get_if<raft::ReadState>(&group.state.notices.front())) {
      const std::uint64_t context = read->context;
      group.state.notices.pop_front();
      group.confirmed_or_not(context, true);
      continue;
    }
    const auto change = std::get<raft::RoleChange>(group.state.notices.front());
    group.state.notices.pop_front();
    if (change.role != raft::Role::kLeader) {
      group.state.proposed.clear();
      group.state.proposed_bytes = 0;
      shard_.leaders.withdraw(group.id());
      group.refuse_reads();
    }
    group.state.machine.role_changed(change);
    // The lead may have been lost again since: then this is no news, and its term would be a newer leader's.
    if (change.role == raft::Role::kLeader && group.is_leader() && group.term() == change.term)
      shard_.leaders.refresh_in_sync(group);
  }
}

// Applies the next entries up to `to`; true when all of them are applied.
bool Applier::apply(Group& group, Index to) {
  if (to <= group.state.applied) return true;
  if (!reader_.may_read(group, group.state.applied + 1)) return false;
  auto read = reader_.read(group, group.state.applied + 1, to, kApplyBytes);
  if (!read) {
    shard_.repairs.cannot_read(group, read.error());
    if (!group.state.damaged) shard_.repairs.apply_later(group);
    return false;
  }
  group.state.machine.apply(*read);
  group.state.applied = read->back().header.index;
  const std::int64_t now = shard_.clock.monotonic_us();
  while (!group.state.proposed.empty() && group.state.proposed.front().last <= group.state.applied) {
    commit_times_.record(now - group.state.proposed.front().at_us);
    group.state.proposed_bytes -= group.state.proposed.front().bytes;
    group.state.proposed.pop_front();
  }
  shard_.upkeep.count_applied(group, payload_bytes(*read));
  return group.state.applied >= to;
}

}  // namespace kontiki::multiraft
