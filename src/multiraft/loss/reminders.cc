#include "multiraft/loss/reminders.h"

#include "base/log.h"
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/shard_parts.h"
#include "raft/quorum.h"

#include <algorithm>

namespace kontiki::multiraft {
namespace {

// A reminder is an append without entries that has this in `settles`. No doubt has such a token, so the core
// takes the message for an ordinary probe.
constexpr std::uint64_t kReminderToken = std::uint64_t{1} << 60;

}  // namespace

void Reminders::remember(const Replica& replica, NodeId peer) {
  for (const raft::PeerStatus& status : replica.core().peers())
    if (status.peer == peer && !status.in_doubt && status.match > Index(0))
      remembered_[replica.id()][peer] = {replica.term(), status.match};
}

void Reminders::receive(Replica& replica, const raft::Message& message) {
  if (replica.state.damaged || message.to != replica.core().self() || message.term < replica.term()) return;
  if (const auto* reply = std::get_if<raft::AppendReply>(&message.body))
    return remind_if_behind(replica, message.from, *reply);
  const auto* request = std::get_if<raft::AppendRequest>(&message.body);
  if (request != nullptr && request->settles == kReminderToken)
    doubt_if_lost(replica, request->prev_index, request->prev_term);
}

// The reply may be an old one. So the follower decides, by its log.
void Reminders::remind_if_behind(Replica& replica, NodeId peer, const raft::AppendReply& reply) {
  const auto of_log = remembered_.find(replica.id());
  if (of_log == remembered_.end() || !of_log->second.contains(peer)) return;
  const auto [term, last] = of_log->second.at(peer);
  if (reply.accepted && reply.match < last) return;  // it says nothing of the later entries
  of_log->second.erase(peer);
  if (of_log->second.empty()) remembered_.erase(of_log);

  const std::optional<Term> its_term = replica.core().term_at(last);
  if (!replica.is_leader() || replica.term() != term || !its_term) return;
  if (reply.match >= last || reply.doubt != 0) return;
  raft::AppendRequest reminder;
  reminder.prev_index = last;
  reminder.prev_term = *its_term;
  reminder.settles = kReminderToken;
  shard_.sender.send(replica, {.from = replica.core().self(), .to = peer, .term = term, .body = reminder});
}

void Reminders::doubt_if_lost(Replica& replica, Index acknowledged, Term its_term) {
  const raft::Core& core = replica.core();
  if (acknowledged <= core.start_index() || core.term_at(acknowledged) == its_term) return;
  // A member that was removed and added again has begun empty, and does not vote yet.
  if (core.in_doubt() || !core.is_itself() || shard_.accepts_old_copy) return;
  // Of two voters, the leader is part of every majority, and nobody could settle a doubt.
  const bool can_be_missed =
      raft::is_quorum(core.configuration(), [&](NodeId node) { return node != core.self(); });
  log(LogLevel::kError,
      "{}: this replica is damaged: it has lost entry {}, which it had acknowledged. The leader refills it",
      replica.state.machine.log_name(), acknowledged.value);
  if (!can_be_missed) return;
  shard_.repairs.doubt_with_its_log(replica, shard_.repairs.new_token(replica.id()));
  shard_.entry_fetcher->note_set_aside(replica.id());
}

}  // namespace kontiki::multiraft
