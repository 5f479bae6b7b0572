// JoinTransactionCall: a participant asks a transaction's coordinator for the beginning, because a producer has
// sent it records or offsets. See docs/design/groups.md.
#pragma once

#include "broker/cluster/peer_call.h"
#include "kafka/error.h"
#include "model/ids.h"
#include "model/transaction.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::broker {

struct JoinTransactionCall {
  static constexpr PeerCall kKind = PeerCall::kJoinTransaction;
  static constexpr bool kIsForAnyShard = true;
  enum class Purpose : std::uint8_t {  // never renumber
    kCheckPartitions = 1,              // AddPartitionsToTxn must have added them
    kAddPartitions = 2,
    kAddGroup = 3,  // the answer waits until the group's coordinator has logged the beginning
  };
  struct Answer {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    TransactionEvent beginning = {};
    static void fields(auto& io, auto& self) { io(self.error, self.beginning); }
  };
  LogId partition = {};  // of the coordinator; join_transaction() sets it
  Purpose purpose = Purpose::kCheckPartitions;
  std::string id = {};
  ProducerId producer = kNoProducer;
  std::int16_t epoch = 0;
  std::vector<LogId> participants = {};

  static void fields(auto& io, auto& self) {
    io(self.partition, self.purpose, self.id, self.producer, self.epoch, self.participants);
  }
  bool is_valid() const { return purpose >= Purpose::kCheckPartitions && purpose <= Purpose::kAddGroup; }
};
void serve(ShardContext& at, JoinTransactionCall call, CallDone<JoinTransactionCall> done);

// Takes the call to the coordinator of its transactional id. `done` runs once on `home`, in a task of its own.
void join_transaction(ShardContext& home, JoinTransactionCall call, CallDone<JoinTransactionCall> done);

}  // namespace kontiki::broker
