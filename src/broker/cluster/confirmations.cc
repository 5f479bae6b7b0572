#include "broker/cluster/confirmations.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>
#include <variant>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kQuestionHeldUs = 100'000;
constexpr std::int64_t kQuestionTimeoutUs = 500'000;
constexpr std::int64_t kQuestionAgainUs = 5'000;

// Each shard gets the entries first, and follows them in a task of its own. So `done` runs behind both.
void behind_all_shards(ShardContext& first, env::Task done) {
  struct Round {
    std::size_t left;
    env::Task done;
  };
  const auto round = std::make_shared<Round>(Round{first.shard_count(), std::move(done)});
  for (std::size_t i = 0; i < first.shard_count(); ++i)
    first.to_shard(i, [round](ShardContext& shard) {
      shard.post_to_shard(shard.number(), [round](ShardContext& later) {
        later.to_shard(0, [round](ShardContext&) {
          if (--round->left == 0) std::exchange(round->done, nullptr)();
        });
      });
    });
}

}  // namespace

bool Confirmations::is_needed(const metadata::CommandBody& command) {
  // An empty change only lets its broker catch up.
  if (const auto* change = std::get_if<metadata::SetTopicConfigs>(&command))
    return !change->set.empty() || !change->remove.empty();
  return !std::holds_alternative<metadata::SetClusterId>(command) &&
         !std::holds_alternative<metadata::RegisterNode>(command) &&
         !std::holds_alternative<metadata::AllocateProducerIds>(command) &&
         !std::holds_alternative<metadata::FinishReassignment>(command) &&
         !std::holds_alternative<metadata::MoveReplicas>(command) &&
         !std::holds_alternative<metadata::RaiseLevel>(command) &&
         !std::holds_alternative<metadata::HoldTopic>(command);
}

Index Confirmations::applied() const {
  return broker_.shard(0).cluster().applied();
}

void Confirmations::hold(std::int64_t deadline_us, env::Task done) {
  held_.push_back(
      {applied(), std::min(deadline_us, broker_.clock().monotonic_us() + kWaitUsMax), std::move(done)});
  if (std::exchange(is_look_posted_, true)) return;
  // A task of its own: the log is applying.
  broker_.shard(0).executor().post([this] {
    is_look_posted_ = false;
    look();
  });
}

// While a change is held, a call is under way. Its end leads here again.
void Confirmations::look() {
  if (held_.empty()) return;
  std::vector<NodeId> nodes{broker_.options().node_id};
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  for (const NodeId node : broker_.node().alive())
    if (node != nodes.front() && cluster.node(node) != nullptr) nodes.push_back(node);
  const NodeId slowest = std::ranges::min(nodes, {}, [this](NodeId node) { return peers_[node].applied; });
  const Index confirmed = peers_[slowest].applied;
  const std::int64_t now_us = broker_.clock().monotonic_us();
  std::vector<env::Task> released;
  bool is_late = false;
  for (Held& one : std::exchange(held_, {})) {
    if (one.index > confirmed && one.deadline_us > now_us) {
      held_.push_back(std::move(one));
      continue;
    }
    is_late = is_late || one.index > confirmed;
    released.push_back(std::move(one.done));
  }
  if (is_late)
    log(LogLevel::kWarning,
        "Broker {} has not confirmed a change of the metadata in time. The change is made, and that broker "
        "obeys it once it has caught up.",
        slowest.value);
  for (const NodeId node : nodes)
    if (!held_.empty() && peers_[node].applied < held_.back().index) ask(node, held_.back().index);
  for (env::Task& done : released) done();
}

void Confirmations::ask(NodeId node, Index index) {
  if (std::exchange(peers_[node].is_asked, true)) return;
  auto answered = [this, node](const CallResult<AppliedCall>& result) {
    if (is_stopped_) return;
    const auto go_on = [this, node] {
      peers_[node].is_asked = false;
      look();
    };
    if (!result) {
      broker_.shard(0).deadlines().after(kQuestionAgainUs, go_on);
      return;
    }
    peers_[node].applied = result->applied;
    go_on();
  };
  ask_broker(broker_.shard(0), node, AppliedCall{index}, answered, kQuestionTimeoutUs);
}

void Confirmations::answer(multiraft::Replica& metadata, Index index, CallDone<AppliedCall> done) {
  if (is_stopped_) return done(unexpected(CallStatus::kBusy));
  // The followers would learn of the commit only with the next heartbeat.
  if (metadata.is_leader())
    for (const raft::PeerStatus& peer : metadata.core().peers()) metadata.send_commits(peer.peer, index);
  questions_.emplace(index, std::move(done));
  metadata_applied();
  if (questions_.empty() || std::exchange(is_answer_timed_, true)) return;
  broker_.shard(0).deadlines().after(kQuestionHeldUs, [this] {
    is_answer_timed_ = false;
    answer_up_to(Index(std::numeric_limits<std::uint64_t>::max()));
  });
}

void Confirmations::metadata_applied() {
  answer_up_to(applied());
}

void Confirmations::answer_up_to(Index index) {
  while (!questions_.empty() && questions_.begin()->first <= index) {
    auto question = questions_.extract(questions_.begin());
    behind_all_shards(broker_.shard(0), [done = std::move(question.mapped()), now = applied()]() mutable {
      done(AppliedCall::Answer{now});
    });
  }
}

void Confirmations::stop() {
  is_stopped_ = true;
  for (auto& [index, done] : std::exchange(questions_, {})) done(unexpected(CallStatus::kBusy));
  for (Held& one : std::exchange(held_, {})) one.done();
}

}  // namespace kontiki::broker
