#include "broker/cluster/participants.h"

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

std::map<NodeId, std::vector<LogId>> participants_by_leader(const ShardContext& home,
                                                            const std::set<LogId>& participants) {
  std::map<NodeId, std::vector<LogId>> by_leader;
  for (const LogId log_id : participants)
    if (const NodeId leader = home.leader_of(log_id).node; leader != kNoNode)
      by_leader[leader].push_back(log_id);
  return by_leader;
}

void end_round(ShardContext& home, const std::shared_ptr<ParticipantNotice>& notice) {
  if (notice->participants.empty()) return notice->done(true);
  if (home.clock().monotonic_us() >= notice->until_us) return notice->done(false);
  home.deadlines().after(notice->pause_us, [&home, notice] { run(home, notice); });
  notice->pause_us = std::min(2 * notice->pause_us, kPauseUsMax);
}

}  // namespace

void run(ShardContext& home, std::shared_ptr<ParticipantNotice> notice) {
  if (!notice->is_wanted()) return;
  std::erase_if(notice->participants, [&](LogId log_id) { return is_deleted(home.cluster(), log_id); });
  const auto by_leader = participants_by_leader(home, notice->participants);
  if (by_leader.empty()) return end_round(home, notice);
  notice->open = by_leader.size();
  for (const auto& [leader, log_ids] : by_leader)
    ask_broker(home, leader, TellParticipantsCall{notice->event, log_ids},
               [&home, notice, log_ids](const CallResult<TellParticipantsCall>& answer) {
                 if (answer && answer->told.size() == log_ids.size())
                   for (std::size_t i = 0; i < log_ids.size(); ++i)
                     if (answer->told[i] == 1) notice->participants.erase(log_ids[i]);
                 if (--notice->open == 0) end_round(home, notice);
               });
}

void serve(ShardContext& home, const TellParticipantsCall& call, CallDone<TellParticipantsCall> done) {
  struct State {
    TellParticipantsCall::Answer answer;
    std::size_t open = 0;
    CallDone<TellParticipantsCall> done;
  };
  const std::vector<LogId>& log_ids = call.log_ids;
  if (log_ids.empty()) return done({});
  // Read and written at home only; elsewhere it is just carried along.
  auto state = std::make_shared<State>(
      State{{std::vector<std::uint8_t>(log_ids.size())}, log_ids.size(), std::move(done)});
  for (std::size_t i = 0; i < log_ids.size(); ++i) {
    home.to_shard(home.shard_of(log_ids[i]), [state, i, from = home.number(), log_id = log_ids[i],
                                              event = call.event](ShardContext& at) {
      auto back = [&at, state, i, from](bool told) {
        at.to_shard(from, [state, i, told](ShardContext&) {
          state->answer.told[i] = told ? 1 : 0;
          if (--state->open == 0) state->done(std::move(state->answer));
        });
      };
      ReplicaHost* host = at.replicas().replica(log_id);
      if (host == nullptr) return back(false);
      host->tell(event, std::move(back));
    });
  }
}

void run(ShardContext& home, const ParticipantQuestion& question, const std::function<void()>& found) {
  for (const auto& [leader, log_ids] : participants_by_leader(home, question.participants))
    ask_broker(home, leader, HasBegunCall{question.producer, question.number, log_ids},
               [&home, found](const CallResult<HasBegunCall>& answer) {
                 if (answer && answer->has_begun == 1) home.executor().post(found);
               });
}

void serve(ShardContext& home, const HasBegunCall& call, CallDone<HasBegunCall> done) {
  struct State {
    HasBegunCall call;
    HasBegunCall::Answer answer;  // this and the rest are read and written at home only
    std::size_t open = 0;
    CallDone<HasBegunCall> done;
  };
  auto state = std::make_shared<State>(State{call, {}, home.shard_count(), std::move(done)});
  for (std::size_t shard = 0; shard < home.shard_count(); ++shard)
    home.to_shard(shard, [state, from = home.number()](ShardContext& at) {
      const bool has_begun = std::ranges::any_of(state->call.log_ids, [&](LogId log_id) {
        const ReplicaHost* host = at.replicas().replica(log_id);
        const Participation* known = host == nullptr ? nullptr : host->participation();
        const auto* newest = known == nullptr ? nullptr : known->find(state->call.producer);
        return newest != nullptr && newest->number >= state->call.number;
      });
      at.to_shard(from, [state, has_begun](ShardContext&) {
        if (has_begun) state->answer.has_begun = 1;
        if (--state->open == 0) state->done(state->answer);
      });
    });
}

}  // namespace kontiki::broker
