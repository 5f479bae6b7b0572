#include "broker/cluster/participants.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/peer_calls.h"
#include "broker/replicas/replica_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kPauseUsMax = 1'000'000;

// Ids rise: one above all that this broker knows of is of a topic that it has yet to hear of.
bool is_deleted(const metadata::Cluster& cluster, LogId log_id) {
  return log_id < cluster.next_log_id() && !cluster.partition(log_id);
}

void end_round(ShardContext& home, const std::shared_ptr<ParticipantNotice>& notice) {
  if (notice->participants.empty()) return notice->done(true);
  if (home.clock().monotonic_us() >= notice->until_us) return notice->done(false);
  home.deadlines().after(notice->pause_us, [&home, notice] { run(home, notice); });
  notice->pause_us = std::min(2 * notice->pause_us, kPauseUsMax);
}

void tell(ShardContext& home, NodeId leader, const TransactionEvent& event, const std::vector<LogId>& log_ids,
          ToldAll done) {
  if (leader == home.self()) return tell_here(home, event, log_ids, std::move(done));
  home.to_shard(
      0, [from = home.number(), leader, event, log_ids, done = std::move(done)](ShardContext& at) mutable {
        tell_participants(at.broker(), leader, event, log_ids,
                          [&at, from, done = std::move(done)](std::vector<bool> told) mutable {
                            at.to_shard(from, [done = std::move(done), told = std::move(told)](
                                                  ShardContext&) mutable { done(std::move(told)); });
                          });
      });
}

}  // namespace

void run(ShardContext& home, std::shared_ptr<ParticipantNotice> notice) {
  if (!notice->is_wanted()) return;
  std::map<NodeId, std::vector<LogId>> by_leader;
  std::erase_if(notice->participants, [&](LogId log_id) { return is_deleted(home.cluster(), log_id); });
  for (const LogId log_id : notice->participants)
    if (const NodeId leader = home.leader_of(log_id).node; leader != kNoNode)
      by_leader[leader].push_back(log_id);
  if (by_leader.empty()) return end_round(home, notice);
  notice->open = by_leader.size();
  for (const auto& [leader, log_ids] : by_leader)
    tell(home, leader, notice->event, log_ids, [&home, notice, log_ids](const std::vector<bool>& told) {
      for (std::size_t i = 0; i < told.size(); ++i)
        if (told[i]) notice->participants.erase(log_ids[i]);
      if (--notice->open == 0) end_round(home, notice);
    });
}

void tell_here(ShardContext& home, const TransactionEvent& event, const std::vector<LogId>& log_ids,
               ToldAll done) {
  struct State {
    std::vector<bool> told;
    std::size_t open = 0;
    ToldAll done;
  };
  if (log_ids.empty()) return done({});
  // Read and written at home only; elsewhere it is just carried along.
  auto state =
      std::make_shared<State>(State{std::vector<bool>(log_ids.size()), log_ids.size(), std::move(done)});
  for (std::size_t i = 0; i < log_ids.size(); ++i) {
    home.to_shard(home.shard_of(log_ids[i]),
                  [state, i, from = home.number(), log_id = log_ids[i], event](ShardContext& at) {
                    auto back = [&at, state, i, from](bool told) {
                      at.to_shard(from, [state, i, told](ShardContext&) {
                        state->told[i] = told;
                        if (--state->open == 0) state->done(std::move(state->told));
                      });
                    };
                    ReplicaHost* host = at.replicas().replica(log_id);
                    if (host == nullptr) return back(false);
                    host->tell(event, std::move(back));
                  });
  }
}

}  // namespace kontiki::broker
