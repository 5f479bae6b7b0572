#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::size_t kUnpackedBytesPerSecond = 256u << 20;  // about a quarter of the shard's time

std::uint64_t seed_of(const BrokerOptions& options, std::size_t number) {
  return options.seed ^ (0x9E3779B97F4A7C15ull * (number + 1)) ^
         static_cast<std::uint64_t>(options.node_id.value);
}

}  // namespace

ShardContext::ShardContext(const BrokerOptions& options, ClusterClock& clock, multiraft::Node& node,
                           std::size_t number, const std::vector<ShardContext*>& shards)
    : options_(options),
      clock_(clock),
      node_(node),
      number_(number),
      shards_(shards),
      raft_(node.shard(number)),
      prng_(seed_of(options, number)),
      deadlines_(clock, raft_.executor()),
      alive_({options.node_id}),
      given_users_(options.users.value_or(GivenUsers{})),
      decompression_(options.limits.decompressed_bytes_per_second),
      unpacking_(kUnpackedBytesPerSecond) {}

const ScramCredentials* ShardContext::credentials_of(std::string_view user) const {
  for (const auto* users : {&given_users_, &cluster_.users()})
    if (const auto known = users->find(user); known != users->end()) return &known->second;
  return nullptr;
}

ShardContext::Leader ShardContext::leader_of(LogId log_id) const {
  const multiraft::Leadership* known = leaders().find(log_id);
  if (known == nullptr || !std::binary_search(alive_.begin(), alive_.end(), known->leader)) return {};
  return {known->leader, known->term};
}

ShardContext::Leader ShardContext::other_leader_of(LogId log_id) const {
  const Leader leader = leader_of(log_id);
  return leader.node == self() ? Leader{} : leader;
}

}  // namespace kontiki::broker
