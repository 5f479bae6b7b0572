#include "group/earlier_deadlines.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {
namespace {

// A client needs up to a heartbeat's interval to notice a new coordinator, and then some requests.
constexpr std::int64_t kLastChanceMs = 6'000;
// Other leaders have had their turn after so long, and this replica knows nothing of it.
constexpr std::int64_t kDeadlineForgottenMs = 600'000;

void resume_deadline(std::int64_t& deadline_ms, std::int64_t earlier_ms, std::int64_t now_ms) {
  if (deadline_ms == kNever || earlier_ms < now_ms - kDeadlineForgottenMs) return;
  deadline_ms = std::min(deadline_ms, std::max(earlier_ms, now_ms + kLastChanceMs));
}

}  // namespace

void EarlierDeadlines::note(const std::string& name, const LiveGroup& group) {
  OfGroup noted{.generation = group.generation,
                .join_ms = group.is_initial ? kNever : group.join_deadline_ms,
                .sync_ms = group.sync_deadline_ms};
  for (const auto& [id, live] : group.members)
    if (live.deadline_ms() == live.inherited_ms) noted.members[id].expires_ms = live.inherited_ms;
  for (const auto& [id, live] : group.consumers) {
    const bool was_silent = live.expires_ms == live.inherited_ms;
    if (was_silent || live.revoke_by_ms != kNever)
      noted.members[id] = {was_silent ? live.expires_ms : kNever, live.revoke_by_ms, live.consumer.epoch};
  }
  if (noted.join_ms != kNever || noted.sync_ms != kNever || !noted.members.empty())
    groups_[name] = std::move(noted);
}

void EarlierDeadlines::resume(const std::string& name, LiveGroup& group, std::int64_t now_ms) const {
  if (const auto at = groups_.find(name); at != groups_.end()) {
    const OfGroup& noted = at->second;
    if (noted.generation == group.generation) resume_deadline(group.sync_deadline_ms, noted.sync_ms, now_ms);
    for (const auto& [id, member] : noted.members) {
      if (LiveMember* live = group.find(id); live != nullptr && noted.generation == group.generation)
        resume_deadline(live->expires_ms, member.expires_ms, now_ms);
      const auto live = group.consumers.find(id);
      if (live == group.consumers.end() || live->second.consumer.epoch != member.epoch) continue;
      resume_deadline(live->second.expires_ms, member.expires_ms, now_ms);
      resume_deadline(live->second.revoke_by_ms, member.revoke_by_ms, now_ms);
    }
  }
  for (auto& [id, live] : group.members) live.inherited_ms = live.expires_ms;
  for (auto& [id, live] : group.consumers) live.inherited_ms = live.expires_ms;
}

void EarlierDeadlines::resume_join(const std::string& name, LiveGroup& group, std::int64_t now_ms) const {
  const auto at = groups_.find(name);
  if (at != groups_.end() && at->second.generation == group.generation && !group.is_initial)
    resume_deadline(group.join_deadline_ms, at->second.join_ms, now_ms);
}

}  // namespace kontiki::group
