#include "broker/queue/result_index_budget.h"

#include "base/check.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

ResultIndexBudget::ResultIndexBudget(ShardContext& shard, OfShard of_shard)
    : shard_(shard),
      of_shard_(of_shard),
      bytes_max_(shard.options().limits.state_bytes_max / 2),
      told_(shard.shard_count()) {}

// An index grows by doubling and by whole chunks, so its size seldom changes.
void ResultIndexBudget::count(LogId partition, std::size_t bytes) {
  const std::size_t before = std::exchange(replicas_[partition], bytes);
  if (bytes == 0) replicas_.erase(partition);
  bytes_ = bytes_ - before + bytes;
  CHECK(replicas_.empty() == (bytes_ == 0), "each index is counted once");
  if (bytes == before || shard_.is_stopped()) return;
  const std::size_t from = shard_.number();
  const Sum own = told_[from] = {bytes_, replicas_.size()};
  for (std::size_t to = 0; to < told_.size(); ++to)
    if (to != from)
      shard_.to_shard(
          to, [from, own, of_shard = of_shard_](ShardContext& at) { of_shard(at)->told_[from] = own; });
}

bool ResultIndexBudget::is_exceeded_by(std::size_t bytes) const {
  Sum all;
  for (const Sum& one : told_) all = {all.bytes + one.bytes, all.indexes + one.indexes};
  return all.bytes > bytes_max_ && bytes * all.indexes > bytes_max_;
}

}  // namespace kontiki::broker
