#include "broker/tier/tombstones.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/shard/shard_context.h"
#include "model/object_name.h"

#include <algorithm>
#include <array>

namespace kontiki::broker {
namespace {

// A folder is emptied at once, and again so long after the deletion.
constexpr std::array<std::int64_t, 3> kTombstoneSweepsUs{15'000'000, 600'000'000, 3 * 3'600'000'000};
constexpr std::int64_t kTombstoneAgainUs = 10'000'000;

}  // namespace

void Tombstones::tend() {
  const auto& all = shard_.cluster().tiering().tombstones;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  std::erase_if(progress_, [&](const auto& one) { return !all.contains(one.first); });
  for (const auto& [id, name] : all) progress_.try_emplace(id, Progress{now_us, now_us});
  sweep_next();
}

void Tombstones::sweep_next() {
  if (sweep_ != nullptr || progress_.empty() || !may_change_bucket(shard_) ||
      shard_.broker().controller().leader() != shard_.self())
    return;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  const auto next =
      std::ranges::min_element(progress_, {}, [](const auto& one) { return one.second.due_us; });
  const auto& all = shard_.cluster().tiering().tombstones;
  const auto tombstone = all.find(next->first);
  if (next->second.due_us > now_us || tombstone == all.end()) return;
  sweep_ = std::make_unique<Sweep>(
      shard_, topic_folder(tombstone->second, tombstone->first), std::nullopt,
      [this, id = next->first, now_us](bool has_succeeded) { swept(id, now_us, has_succeeded); });
}

void Tombstones::swept(const TopicId& id, std::int64_t begun_us, bool has_succeeded) {
  sweep_.reset();
  const auto at = progress_.find(id);
  if (at == progress_.end()) return;
  Progress& progress = at->second;
  progress.due_us = shard_.clock().monotonic_us() + kTombstoneAgainUs;
  if (!has_succeeded) return;
  const auto later = std::ranges::upper_bound(kTombstoneSweepsUs, begun_us - progress.seen_us);
  // If the command fails, the tombstone stays, and is due again.
  if (later == kTombstoneSweepsUs.end())
    shard_.submit(metadata::ForgetTombstone{id}, kTombstoneAgainUs, [](const SubmitResult&) {});
  else
    progress.due_us = progress.seen_us + *later;
  sweep_next();
}

}  // namespace kontiki::broker
