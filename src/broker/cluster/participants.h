// Brings the notice of a transaction's beginning or end from its coordinator to the raft logs that take
// part, wherever their leaders are, again and again until it is in the log of each.
#pragma once

#include "broker/cluster/peer_call.h"
#include "broker/replicas/participant_notice.h"
#include "model/ids.h"
#include "model/transaction.h"

#include <functional>
#include <memory>
#include <vector>

namespace kontiki::broker {

// On the shard, which `done` runs on, too. Not while a group applies.
void run(ShardContext& home, std::shared_ptr<ParticipantNotice> notice);

// Tells logs that the broker should lead.
struct TellParticipantsCall {
  static constexpr PeerCall kKind = PeerCall::kTellParticipants;
  static constexpr bool kIsForAnyShard = true;
  struct Answer {
    std::vector<std::uint8_t> told = {};  // for each log: 1 if the event stands in it
    static void fields(auto& io, auto& self) { io.rest(self.told); }
  };
  TransactionEvent event = {};
  std::vector<LogId> log_ids = {};
  static void fields(auto& io, auto& self) { io(self.event, self.log_ids); }
};
void serve(ShardContext& home, const TellParticipantsCall& call, CallDone<TellParticipantsCall> done);

// See ShardContext::ask_participants().
void run(ShardContext& home, const ParticipantQuestion& question, const std::function<void()>& found);

// Asks logs that the broker should lead for a transaction.
struct HasBegunCall {
  static constexpr PeerCall kKind = PeerCall::kHasBegun;
  struct Answer {
    std::uint8_t has_begun = 0;  // 1: in one of them at least
    static void fields(auto& io, auto& self) { io(self.has_begun); }
  };
  ProducerId producer = kNoProducer;
  std::uint64_t number = 0;
  std::vector<LogId> log_ids = {};
  static void fields(auto& io, auto& self) { io(self.producer, self.number, self.log_ids); }
};
void serve(ShardContext& home, const HasBegunCall& call, CallDone<HasBegunCall> done);

}  // namespace kontiki::broker
