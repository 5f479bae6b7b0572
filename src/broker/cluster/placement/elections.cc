#include "broker/cluster/placement/elections.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/links/roll_call.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

// A thousand partitions take a tenth of a second, and several times as long on a busy machine. The wait grows with them.
constexpr std::int64_t kElectionsUs = 300'000;
constexpr std::int64_t kUsPerElection = 300;
constexpr std::int64_t kElectionsUsMax = 1'000'000;
// When none has ended for this long and few are left, these have failed once. Each tries again after a time of
// its own, for which the clients of all others would wait. Many are left if a flush or a thread is slow.
constexpr std::int64_t kElectionLookUs = 60'000;
constexpr std::size_t kFewElections = 32;

// Others stay without a leader.
bool can_elect(const ClusterView& view, const metadata::PartitionInfo& info) {
  const auto& voters = info.reassignment ? info.reassignment->before : info.replicas;
  const auto alive = std::ranges::count_if(voters, [&](NodeId voter) { return view.is_alive(voter); });
  return 2 * static_cast<std::size_t>(alive) > voters.size();
}

}  // namespace

void Elections::begin() {
  const auto view = view_of(broker_.shard(0));
  for (const auto& [name, topic] : view.cluster.topics())
    for (const auto& info : topic.partitions)
      if (!view.is_led(info.log_id) && can_elect(view, info) && logs_.emplace(info.log_id, topic.id).second)
        ++open_[topic.id].partitions;
  until_us_ = broker_.clock().monotonic_us() +
              std::min(kElectionsUs + kUsPerElection * std::ssize(logs_), kElectionsUsMax);
  has_begun_ = false;
  broker_.shard(0).deadlines().cancel(next_look_);
  look();
}

void Elections::look() {
  const bool rests = std::exchange(led_since_look_, 0) == 0 && has_begun_ && logs_.size() <= kFewElections;
  if (logs_.empty() || rests || broker_.clock().monotonic_us() >= until_us_) return give_up();
  next_look_ = broker_.shard(0).deadlines().after(kElectionLookUs, [this] { look(); });
}

void Elections::led(LogId log_id, NodeId leader) {
  const auto at = logs_.find(log_id);
  if (at == logs_.end() || !std::ranges::binary_search(broker_.shard(0).alive(), leader)) return;
  const auto topic = open_.find(at->second);
  logs_.erase(at);
  ++led_since_look_;
  has_begun_ = true;
  if (--topic->second.partitions > 0) return;
  auto waiting = std::move(topic->second.waiting);
  open_.erase(topic);
  go_on(std::move(waiting));
}

void Elections::give_up() {
  logs_.clear();
  for (auto& [id, topic] : std::exchange(open_, {})) go_on(std::move(topic.waiting));
}

// In tasks of their own: a group may be in the middle of telling that it has a leader.
void Elections::go_on(std::vector<Waiting> waiting) {
  for (Waiting& one : waiting)
    broker_.shard(0).executor().post(
        [this, one = std::move(one)]() mutable { when_over(std::move(one.topics), std::move(one.done)); });
}

void Elections::when_over(std::vector<TopicId> topics, env::Task done) {
  while (!topics.empty() && !open_.contains(topics.back())) topics.pop_back();
  if (topics.empty()) return done();
  auto& waiting = open_.at(topics.back()).waiting;
  waiting.push_back({std::move(topics), std::move(done)});
}

std::vector<TopicId> Elections::topics() const {
  std::vector<TopicId> ids;
  for (const auto& [id, topic] : open_) ids.push_back(id);
  return ids;
}

void when_settled(ShardContext& shard, std::optional<std::vector<TopicId>> topics, env::Task done) {
  if (shard.alive().size() == 1 || (topics && topics->empty())) return done();
  env::Task answer = [&shard, done = std::move(done)]() mutable {
    shard.broker().shard(0).to_shard(shard.number(), [done = std::move(done)](ShardContext& home) mutable {
      home.enqueue(std::move(done));
    });
  };
  env::Task await = [&broker = shard.broker(), topics = std::move(topics),
                     answer = std::move(answer)]() mutable {
    Elections& elections = broker.elections();
    elections.when_over(topics ? std::move(*topics) : elections.topics(), std::move(answer));
  };
  shard.to_shard(0, [await = std::move(await)](ShardContext& first) mutable {
    first.broker().roll_call().hold(std::move(await));
  });
}

}  // namespace kontiki::broker
