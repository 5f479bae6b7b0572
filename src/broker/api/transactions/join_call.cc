#include "broker/api/transactions/join_call.h"

#include "broker/api/coordinators.h"

#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, JoinTransactionCall call, CallDone<JoinTransactionCall> done) {
  using Purpose = JoinTransactionCall::Purpose;
  using Way = transaction::AddRequest::Way;
  TransactionHost* host = at.replicas().transaction_host(call.partition);
  if (host == nullptr) return done(unexpected(CallStatus::kNotLeader));
  transaction::AddRequest add{.id = std::move(call.id),
                              .producer = call.producer,
                              .epoch = call.epoch,
                              .participants = {call.participants.begin(), call.participants.end()},
                              .way = Way::kCheck,
                              .is_version2 = call.purpose != Purpose::kCheckPartitions};
  if (add.is_version2) add.way = call.purpose == Purpose::kAddGroup ? Way::kBeforeAnswer : Way::kInAnswer;
  host->ask(std::move(add), [done = std::move(done)](const transaction::Answer& answer) mutable {
    done(JoinTransactionCall::Answer{code_of(answer.error, false), answer.beginning});
  });
}

void join_transaction(ShardContext& home, JoinTransactionCall call, CallDone<JoinTransactionCall> done) {
  constexpr std::int64_t kJoinTimeoutUs = 3'000'000;  // above transaction::Config::patience_ms
  const auto coordinator = coordinator_of(home.cluster(), call.id, metadata::kTransactionsTopic);
  if (!coordinator)
    return home.executor().post(
        [done = std::move(done)]() mutable { done(unexpected(CallStatus::kNotLeader)); });
  call.partition = *coordinator;
  ask_leader(home, std::move(call), std::move(done), kJoinTimeoutUs);
}

}  // namespace kontiki::broker
