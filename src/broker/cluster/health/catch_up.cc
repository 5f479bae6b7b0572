#include "broker/cluster/health/catch_up.h"

#include "broker/cluster/cluster_node.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRestUsMin = 5'000;
constexpr std::int64_t kRestUsMax = 200'000;
constexpr std::int64_t kRestUsPerReplica = 10;  // a look at one takes a small part of that
constexpr std::int64_t kLeadersElectedUs = 10'000'000;

}  // namespace

void CatchUp::begin(std::vector<LogId> replicas) {
  behind_ = std::move(replicas);
  began_us_ = shard_.clock().monotonic_us();
  rest_us_ = kRestUsMin;
  look();
}

void CatchUp::look() {
  std::erase_if(behind_, [this](LogId log_id) { return is_in_step(log_id); });
  const bool had_time = shard_.clock().monotonic_us() - began_us_ >= kLeadersElectedUs;
  if (behind_.empty() ||
      (had_time && std::ranges::none_of(behind_, [this](LogId log_id) { return can_catch_up(log_id); })))
    return shard_.to_shard(0, [](ShardContext& at) { at.broker().shard_caught_up(); });
  const auto all = static_cast<std::int64_t>(behind_.size());
  shard_.deadlines().after(rest_us_ + all * kRestUsPerReplica, [this] { look(); });
  rest_us_ = std::min(rest_us_ * 2, kRestUsMax);
}

bool CatchUp::is_in_step(LogId log_id) const {
  const multiraft::Leadership* known = shard_.leaders().find(log_id);
  return known != nullptr && std::ranges::binary_search(known->in_sync, shard_.self());
}

bool CatchUp::can_catch_up(LogId log_id) const {
  const auto partition = shard_.cluster().partition(log_id);
  if (!partition || shard_.leader_of(log_id).node == kNoNode) return false;
  const metadata::PartitionInfo& info = partition->info();
  return metadata::has(info.replicas, shard_.self()) && !metadata::has(info.adding(), shard_.self());
}

}  // namespace kontiki::broker
