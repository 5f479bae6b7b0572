#include "broker/cluster/placement/reassigner.h"

#include "base/log.h"
#include "broker/replicas/replica_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

namespace kontiki::broker {
namespace {
constexpr std::int64_t kReportTimeoutUs = 5'000'000;
}

void Reassigner::wake() {
  if (armed_ || shard_.cluster().reassigning().empty()) return;
  armed_ = true;
  shard_.deadlines().after(kTurnUs, [this] {
    armed_ = false;
    turn();
    wake();
  });
}

void Reassigner::turn() {
  const auto& target = shard_.cluster().reassigning();
  std::erase_if(changes_, [&](const auto& change) { return !target.contains(change.first); });
  const std::vector<LogId> log_ids(target.begin(), target.end());
  for (const LogId log_id : log_ids)
    if (shard_.shard_of(log_id) == shard_.number()) drive(log_id);
}

void Reassigner::drive(LogId log_id) {
  ReplicaHost* host = shard_.replicas().replica(log_id);
  const auto ref = shard_.cluster().partition(log_id);
  if (host == nullptr || !host->leads() || !ref || !ref->info().reassignment) return;
  const std::uint64_t number = ref->info().reassignments;
  Change& change = changes_[log_id];
  const auto state = change.members.drive(*host->replica(), number, ref->info().target());
  if (state == multiraft::MemberChange::State::kDone && !change.reporting)
    report(log_id, number, host->replica()->term());
}

void Reassigner::report(LogId log_id, std::uint64_t number, Term term) {
  const auto ref = shard_.cluster().partition(log_id);
  std::vector<std::int32_t> replicas;
  for (const NodeId node : ref->info().target()) replicas.push_back(node.value);
  log(LogLevel::kInfo, "Partition {}-{} is on nodes {} now.", ref->topic->name, ref->partition,
      fmt::join(replicas, ", "));
  changes_[log_id].reporting = true;
  shard_.submit(metadata::FinishReassignment{ref->topic->id, ref->partition, number, term}, kReportTimeoutUs,
                [this, log_id](const SubmitResult&) {
                  // Refused: a newer reassignment came. Not answered: the next turn reports again.
                  if (const auto at = changes_.find(log_id); at != changes_.end())
                    at->second.reporting = false;
                });
}

}  // namespace kontiki::broker
