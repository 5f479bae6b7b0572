#include "broker/api/records/nearest_replica.h"

#include "broker/cluster/cluster_view.h"
#include "broker/cluster/follower_calls.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRackCallTimeoutUs = 250'000;
// Longer than the timeout, so that a fetch of many partitions has all its offers at one moment.
constexpr std::int64_t kOfferFreshUs = 500'000;
// A follower asks for so many commits, and again when half of them have come. The count needs no timer, and
// ends by itself when the consumers have gone.
constexpr std::uint64_t kCommitsAwaited = 1024;
constexpr std::int64_t kAskForCommitsAgainUs = 1'000'000;
// A quarter of the calls that a broker may have under way. A later fetch makes the calls that find no room.
constexpr std::size_t kRackCallsMax = 1024;

// False if the shard has too many calls under way. `done` runs only if the replica is still there.
template <class Call, class Done>
bool call_replica(ShardContext& shard, NodeId node, const Call& call, Done done) {
  if (shard.replicas().rack_calls() * shard.shard_count() >= kRackCallsMax) return false;
  ++shard.replicas().rack_calls();
  const auto answered = [&shard, log_id = call.partition, done](const CallResult<Call>& result) {
    --shard.replicas().rack_calls();
    if (PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(log_id)) done(*host, result);
  };
  ask_broker(shard, node, call, answered, kRackCallTimeoutUs);
  return true;
}

bool ask_for_offer(PartitionHost& host, NodeId follower) {
  const auto note = [follower](PartitionHost& leader, const CallResult<FollowerOfferCall>& offer) {
    if (!leader.leads()) return;
    leader.reader().rack_notes().followers[follower] = {
        .offer = offer.value_or(FollowerOffer{}),
        .stale_us = leader.shard().clock().monotonic_us() + kOfferFreshUs};
    leader.wake();
  };
  return call_replica(host.shard(), follower, FollowerOfferCall{host.id()}, note);
}

struct FollowerChoice {
  NodeId follower = kNoNode;
  bool is_asked = false;  // the follower has yet to say whether it takes the consumer
};

// Only a fresh offer moves a consumer, so the consumer does not go back to a follower that has just refused it.
// A fetch does not wait for a follower that could not serve the offset at its last answer.
FollowerChoice choose_follower(PartitionHost& host, std::span<const NodeId> near, Offset offset) {
  const ClusterView view = view_of(host.shard());
  for (std::size_t i = 0; i < near.size(); ++i) {
    const NodeId node = near[(host.id().value + i) % near.size()];  // partitions spread over the rack
    if (!view.keeps_up(host.id(), node)) continue;
    RackNotes::Follower& known = host.reader().rack_notes().followers[node];
    const bool has_offset = !known.offer || known.offer->first <= offset;
    if (known.offer && host.shard().clock().monotonic_us() < known.stale_us) {
      if (has_offset && offset <= known.offer->last) return {.follower = node};
      continue;
    }
    if (!known.is_asked) known.is_asked = ask_for_offer(host, node);
    if (known.is_asked && has_offset) return {.follower = node, .is_asked = true};
  }
  return {};
}

FetchAnswer fetch_at_leader(PartitionHost& host, std::span<const NodeId> near,
                            const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                            const PartitionReader::FetchLimits& limits) {
  // Without room the reader only checks the request. The leader alone refuses an offset or an epoch.
  FetchAnswer answer = host.reader().fetch(want, isolation_level, {});
  if (answer.undecided || answer.data.error_code != kafka::ErrorCode::kNone ||
      answer.data.diverging_epoch.epoch >= 0)
    return answer;
  const FollowerChoice choice = choose_follower(host, near, Offset(want.fetch_offset));
  if (choice.follower == kNoNode) return host.reader().fetch(want, isolation_level, limits);
  answer.more = false;
  answer.undecided = answer.asks_follower = choice.is_asked;
  answer.redirects = !choice.is_asked;
  if (answer.redirects) answer.data.preferred_read_replica = choice.follower.value;
  return answer;
}

// Otherwise the last commit of a burst comes with the leader's next tick.
void ask_for_commits(PartitionHost& host) {
  ShardContext& shard = host.shard();
  RackNotes& notes = host.reader().rack_notes();
  const Index commit = host.replica()->core().commit();
  if (commit + kCommitsAwaited / 2 < notes.commits_awaited) return;
  if (shard.clock().monotonic_us() < notes.ask_again_us) return;
  const auto note = [](PartitionHost& follower, const CallResult<SendCommitsCall>& taken) {
    if (taken) return;
    RackNotes& failed = follower.reader().rack_notes();
    failed.commits_awaited = Index(0);
    failed.ask_again_us = follower.shard().clock().monotonic_us() + kAskForCommitsAgainUs;
  };
  const SendCommitsCall call{host.id(), shard.self(), commit + kCommitsAwaited};
  if (call_replica(shard, host.replica()->leader(), call, note)) notes.commits_awaited = call.until;
}

bool names_other_epoch(const kafka::FetchRequest::Partition& want, Term term) {
  return want.current_leader_epoch >= 0 && want.current_leader_epoch != leader_epoch_of(term);
}

}  // namespace

std::vector<NodeId> brokers_in_rack(const metadata::Cluster& cluster, std::string_view rack) {
  std::vector<NodeId> near;
  if (rack.empty()) return near;
  for (const auto& [id, node] : cluster.nodes())
    if (node.rack == rack) near.push_back(id);
  return near;
}

FetchAnswer fetch_nearest(PartitionHost& host, std::span<const NodeId> near,
                          const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                          const PartitionReader::FetchLimits& limits) {
  const bool is_near = std::ranges::binary_search(near, host.shard().self());
  if (host.leads())
    return is_near ? host.reader().fetch(want, isolation_level, limits)
                   : fetch_at_leader(host, near, want, isolation_level, limits);
  if (is_near && host.reader().can_serve_as_follower() && !names_other_epoch(want, host.replica()->term())) {
    ask_for_commits(host);
    if (auto answer = host.reader().fetch_as_follower(want, isolation_level, limits))
      return std::move(*answer);
  }
  return send_to_leader(host.shard(), host.id(), want);
}

// On an error, franz-go and kafkajs stay with a follower. All clients follow a preferred replica.
FetchAnswer send_to_leader(ShardContext& shard, LogId log_id, const kafka::FetchRequest::Partition& want) {
  FetchAnswer answer;
  auto& data = answer.data;
  data.partition_index = want.partition;
  data.high_watermark = -1;
  data.aborted_transactions.reset();
  const ShardContext::Leader leader = shard.other_leader_of(log_id);
  // A replica notices the death of its leader before the shard's list of living brokers changes.
  const PartitionHost* host = shard.host(log_id);
  const bool elects = host != nullptr && host->replica() != nullptr && host->replica()->leader() == kNoNode;
  if (leader.node == kNoNode || elects) {
    data.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
  } else if (names_other_epoch(want, leader.term)) {
    data.current_leader = {leader.node.value, leader_epoch_of(leader.term)};
    data.error_code = want.current_leader_epoch < data.current_leader.leader_epoch
                          ? kafka::ErrorCode::kFencedLeaderEpoch
                          : kafka::ErrorCode::kNotLeaderOrFollower;
  } else {
    data.preferred_read_replica = leader.node.value;
    answer.redirects = true;
  }
  return answer;
}

}  // namespace kontiki::broker
