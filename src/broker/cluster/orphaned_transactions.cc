#include "broker/cluster/orphaned_transactions.h"

#include "base/log.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/transaction_host.h"
#include "metadata/names.h"
#include "metadata/recovery.h"

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kSuspectProducersMax = 10'000;  // further ones wait for the next minute

// The abort of each open transaction in the logs that the shard leads.
std::vector<std::pair<LogId, TransactionEvent>> possible_aborts(ShardContext& shard) {
  std::vector<std::pair<LogId, TransactionEvent>> aborts;
  for (const auto& [id, hosted] : shard.replicas().all()) {
    const Participation* known = hosted.replica->participation();
    if (known == nullptr || !hosted.replica->serves()) continue;
    for (const auto& [producer, newest] : known->all())
      if (newest.is_open)
        aborts.emplace_back(
            id, TransactionEvent{TransactionEvent::Kind::kAbort, producer, newest.epoch, newest.number});
  }
  return aborts;
}

void abort_transactions_of(ShardContext& shard, const std::vector<ProducerId>& orphans) {
  for (const auto& [id, end] : possible_aborts(shard)) {
    if (!std::ranges::binary_search(orphans, end.producer)) continue;
    ReplicaHost& host = *shard.replicas().replica(id);
    log(LogLevel::kWarning, "{} aborts the transaction of producer {}, which no coordinator knows.",
        host.log_name(), end.producer.value);
    host.tell(end, [](bool) {});  // the next minute repeats a failed one
  }
}

// A producer id of an earlier era is never given out again. So a coordinator that does not know it never will.
void ask_coordinators_from(ShardContext& shard, std::int32_t number, std::vector<ProducerId> suspects) {
  if (suspects.empty() || shard.is_stopped()) return;
  const metadata::PartitionInfo* next =
      shard.cluster().partition(std::string(metadata::kTransactionsTopic), number);
  if (next == nullptr) return abort_transactions_of(shard, suspects);
  ask_leader(shard, UnknownProducersCall{next->log_id, std::move(suspects)},
             [&shard, number](CallResult<UnknownProducersCall> answer) {
               if (answer) ask_coordinators_from(shard, number + 1, std::move(answer->unknown));
             });
}

}  // namespace

void abort_orphaned_transactions(ShardContext& shard) {
  const ProducerId of_era = metadata::first_producer_id_of_era(shard.cluster());
  if (of_era == ProducerId(0)) return;
  std::set<ProducerId> suspects;
  for (const auto& [id, end] : possible_aborts(shard))
    if (end.producer < of_era && suspects.size() < kSuspectProducersMax) suspects.insert(end.producer);
  ask_coordinators_from(shard, 0, {suspects.begin(), suspects.end()});
}

void serve(ShardContext& at, const UnknownProducersCall& call, CallDone<UnknownProducersCall> done) {
  TransactionHost* host = at.is_stopped() ? nullptr : at.replicas().transaction_host(call.partition);
  if (host == nullptr) return done(unexpected(CallStatus::kNotLeader));
  host->confirm({},
                [host, asked = call.producers, answer = std::move(done)](transaction::Error error) mutable {
                  if (error != transaction::Error::kNone) return answer(unexpected(CallStatus::kNotLeader));
                  std::set<ProducerId> unknown(asked.begin(), asked.end());
                  for (const auto& [id, known] : host->transactions().all()) {
                    unknown.erase(known.producer);
                    if (known.earlier) unknown.erase(known.earlier->event.producer);
                  }
                  answer(UnknownProducersCall::Answer{{unknown.begin(), unknown.end()}});
                });
}

}  // namespace kontiki::broker
