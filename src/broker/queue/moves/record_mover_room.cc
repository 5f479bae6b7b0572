// RecordMover: whether its moves may use the reserve of nearly full disks. Records that wait for their move hold
// back the retention of their partition, so a target that refused them would keep the disks full for ever. Moves
// that free nothing must leave the reserve to those that do.

#include "base/limits.h"
#include "broker/queue/moves/record_mover.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

// The start of the window once its dead letters have moved.
Offset start_without_letters(const share::Window& window) {
  const Offset parked = window.parked().offsets().next(Offset(0)).value_or(window.end());
  for (const auto& [first, range] : window.ranges())
    if (range.state != share::State::kFinished && range.state != share::State::kArchiving)
      return std::min(first, parked);
  return parked;
}

}  // namespace

// The answer costs a look at every waiting record, so it counts for a while.
bool RecordMover::frees_room() {
  if (!host_.replica()->is_short_of_room()) return false;
  if (const ShareHost* share = host_.share_if_any(); share != nullptr && share->has_waiting_deletion())
    return true;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (now_us >= frees_room_until_us_) {
    frees_room_ = would_free_room();
    frees_room_until_us_ = now_us + kLookMs * 1000;
  }
  return frees_room_;
}

bool RecordMover::would_free_room() {
  const partition::Partition& state = host_.partition();
  const share::Groups& groups = state.share_groups();
  // Each letter that waits takes ranges. Without free ranges, the workers could not finish a segment.
  if (groups.archiving_records() > 0 && groups.ranges() > limits::kShareRangesMax / 4) return true;

  Offset unfinished = groups.is_empty() ? Offset(0) : share::kOffsetMax;
  for (const auto& [group, window] : groups.windows())
    unfinished = std::min(unfinished, start_without_letters(window));
  Offset needed = host_.queue_settings().keeps_unfinished ? unfinished : share::kOffsetMax;
  if (!host_.queue_settings().delivery_topic.empty())
    needed = std::min(needed, state.moves().scheduled_end());
  if (!state.moves().waiting().empty()) {
    const std::int64_t now_ms = std::max<std::int64_t>(shard_.clock().due_ms(), 0);
    const Offset held_only_below = host_.replica()->held_only_below();
    for (const partition::WaitingRecord& record : state.moves().waiting().all()) {
      if (record.due_ms > now_ms) needed = std::min(needed, record.offset);
      if (record.due_ms <= now_ms && record.offset < held_only_below) return true;
    }
  }
  return host_.replica()->would_free_more(needed, unfinished);
}

}  // namespace kontiki::broker
