#include "broker/cluster/expiry_calls.h"

#include "broker/cluster/expiry_gate.h"
#include "broker/replicas/partition_host.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kExpiryCommitUs = 3'000'000;

struct ExpiryPoll {
  LogId partition;
  MajorityLimitsDone done;
  std::size_t open = 0;
  std::map<NodeId, multiraft::ExpiryLimits> answers = {};
};

PartitionHost* sound_host(ShardContext& at, LogId partition) {
  PartitionHost* host = at.is_stopped() ? nullptr : at.host(partition);
  return host != nullptr && host->replica() != nullptr && !host->replica()->state.damaged ? host : nullptr;
}

void end_expiry_poll(ShardContext& home, LogId partition, const storage::Expired& granted) {
  if (PartitionHost* host = home.is_stopped() ? nullptr : home.host(partition))
    host->shared_start().end_poll(granted, home.clock().monotonic_us());
}

// A follower with a full disk takes no committed records. If the leader needs it for a majority, no command can free that disk.
// Such a follower cannot be elected before it has caught up, which commits the command.
bool frees_disk_alone(ShardContext& home, LogId partition, const ExpireCall::Answer& answer) {
  const PartitionHost* host = sound_host(home, partition);
  return host != nullptr && home.is_disk_full(home.self()) &&
         host->replica()->next_offset() < answer.stuck_behind;
}

void count_expiry_poll(ShardContext& home, const ExpiryPoll& poll) {
  const PartitionHost* host = sound_host(home, poll.partition);
  if (host == nullptr) return poll.done({});
  poll.done(multiraft::ExpiryLimits::of_majority(host->replica()->core().configuration(), poll.answers));
}

void expire_within(ShardContext& home, LogId partition, const ExpiryChoice& choose,
                   const multiraft::ExpiryLimits& limits) {
  PartitionHost* host = sound_host(home, partition);
  if (host == nullptr) return end_expiry_poll(home, partition, {});
  const storage::Expired chosen = choose(*host, limits);
  if (chosen.start <= host->partition().deleted_below())
    return end_expiry_poll(home, partition, {.held_below = chosen.held_below});
  auto answered = [&home, partition, chosen](const CallResult<ExpireCall>& answer) {
    if (answer && frees_disk_alone(home, partition, *answer)) return end_expiry_poll(home, partition, chosen);
    if (!answer || answer->stuck_behind > Offset(0)) return end_expiry_poll(home, partition, {});
    end_expiry_poll(home, partition, {std::min(answer->start, chosen.start), chosen.held_below});
  };
  ask_leader(home, ExpireCall{partition, chosen.start}, std::move(answered), 2 * kExpiryCommitUs);
}

void poll_voters(PartitionHost& host, MajorityLimitsDone done) {
  ShardContext& home = host.shard();
  const Configuration& members = host.replica()->core().configuration();
  // A learner's own answer does not count, but it ends a poll that has no other.
  std::set<NodeId> asked{home.self()};
  for (const auto* voters : {&members.voters, &members.outgoing})
    for (const NodeId voter : *voters)
      if (std::ranges::binary_search(home.alive(), voter)) asked.insert(voter);
  const auto poll = std::make_shared<ExpiryPoll>(ExpiryPoll{host.id(), std::move(done), asked.size()});
  for (const NodeId voter : asked)
    ask_broker(home, voter, ExpiryLimitsCall{host.id(), host.replica()->size_bytes()},
               [&home, poll, voter](const CallResult<ExpiryLimitsCall>& answer) {
                 if (answer) poll->answers[voter] = *answer;
                 if (--poll->open == 0) count_expiry_poll(home, *poll);
               });
}

}  // namespace

void serve(ShardContext& at, const ExpiryLimitsCall& call, CallDone<ExpiryLimitsCall> done) {
  const PartitionHost* host = sound_host(at, call.partition);
  if (host == nullptr) return done(unexpected(CallStatus::kBusy));
  done(host->retention_policy().limits(call.bytes));
}

void serve(ShardContext& at, const ExpireCall& call, CallDone<ExpireCall> done) {
  PartitionHost* host = sound_host(at, call.partition);
  if (host == nullptr || !host->serves()) return done(unexpected(CallStatus::kNotLeader));
  if (host->is_copy()) return done(unexpected(CallStatus::kBusy));
  const partition::ExpireRecords command = host->retention_policy().expiry_below(call.below);
  const Offset start = host->partition().deleted_below();
  if (command.offset <= start) return done(ExpireCall::Answer{start});
  if (host->replica()->is_busy(multiraft::Urgency::kUrgent)) return done(unexpected(CallStatus::kBusy));
  auto applied = [host, done = std::move(done)](kafka::ErrorCode error) mutable {
    const bool is_stuck = error == kafka::ErrorCode::kRequestTimedOut;
    if (error != kafka::ErrorCode::kNone && !is_stuck) return done(unexpected(CallStatus::kNotLeader));
    const partition::Partition& state = host->partition();
    done(ExpireCall::Answer{state.deleted_below(), is_stuck ? state.high_watermark() : Offset(0)});
  };
  host->propose(command, at.clock().monotonic_us() + kExpiryCommitUs, std::move(applied),
                multiraft::Urgency::kUrgent);
}

void expire_by_majority(PartitionHost& host, ExpiryChoice choose) {
  ShardContext& home = host.shard();
  if (!host.shared_start().begin_poll(home.clock().monotonic_us())) return;
  ask_majority_limits(
      host, [&home, partition = host.id(), choice = std::move(choose)](
                const multiraft::ExpiryLimits& limits) { expire_within(home, partition, choice, limits); });
}

// The asker drops only what its own settings allow, too. So it is enough that those are up to date.
void ask_majority_limits(PartitionHost& host, MajorityLimitsDone done) {
  ShardContext& home = host.shard();
  if (home.expiry_gate().must_free_disk() && !host.partition().is_tiered())
    return poll_voters(host, std::move(done));
  home.expiry_gate().check([&home, partition = host.id(), then = std::move(done)](bool is_current) mutable {
    PartitionHost* same = is_current ? sound_host(home, partition) : nullptr;
    same == nullptr ? then({}) : poll_voters(*same, std::move(then));
  });
}

}  // namespace kontiki::broker
