#include "broker/queue/earlier_moves.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/offset_set.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kFirstLookAtMovesUs = 2'000;
constexpr std::int64_t kLookAtMovesUsMax = 100'000;

// Until its target has confirmed it, such a record stands in the window, and then in an open plan.
share::OffsetSet unmoved_records(const partition::Partition& state, const AwaitedMoves& moves) {
  share::OffsetSet records;
  if (const share::Window* window = state.share_groups().find(moves.group)) {
    for (const Offset first : window->archiving()) records.insert(first, window->ranges().at(first).last);
    if (moves.has_results)
      for (const Offset first : window->results()) records.insert(first, window->ranges().at(first).last);
  }
  // An open child moves nowhere before its parent has answered, and counts as unfinished until then.
  if (moves.group == state.children().group())
    for (const auto& [parents, jobs] : state.children().due())
      for (const Offset job : jobs) records.erase(job, job);
  for (const partition::MovePlan& plan : state.moves().plans())
    if (plan.group == moves.group && (moves.has_results || !plan.has_results()))
      for (const share::Part& part : plan.letters) records.insert(part.first, part.last);
  return records;
}

struct MovesWait {
  AwaitedMoves moves;
  std::move_only_function<void(bool)> done;
  std::optional<share::OffsetSet> earlier = {};
  std::int64_t pause_us = kFirstLookAtMovesUs;
};

void look_at_moves(ShardContext& shard, MovesWait wait) {
  const PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(wait.moves.partition);
  if (host == nullptr || !host->serves()) return wait.done(false);
  // A mirror's copy moves nothing.
  if (host->is_copy()) return wait.done(true);
  const share::OffsetSet unmoved = unmoved_records(host->partition(), wait.moves);
  if (!wait.earlier) wait.earlier = unmoved;
  const bool have_arrived = std::ranges::none_of(wait.earlier->runs(), [&](const auto& run) {
    const auto next = unmoved.next(run.first);
    return next && next->first <= run.second;
  });
  const std::int64_t left_us = wait.moves.deadline_us - shard.clock().monotonic_us();
  if (have_arrived || left_us <= 0) return wait.done(have_arrived);
  const std::int64_t pause_us = std::min(wait.pause_us, left_us);
  wait.pause_us = std::min(2 * wait.pause_us, kLookAtMovesUsMax);
  shard.deadlines().after(
      pause_us, [&shard, rest = std::move(wait)]() mutable { look_at_moves(shard, std::move(rest)); });
}

}  // namespace

void await_earlier_moves(ShardContext& shard, AwaitedMoves moves, std::move_only_function<void(bool)> done) {
  look_at_moves(shard, {std::move(moves), std::move(done)});
}

}  // namespace kontiki::broker
