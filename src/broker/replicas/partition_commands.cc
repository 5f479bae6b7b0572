// PartitionHost: what changes a partition beside producers. DeleteRecords and the coordinators of
// transactions go through the log, so that the replicas agree, whoever leads next; the segments below a new
// start go with each replica's retention.

#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "partition/command.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kBeginPatienceUs = 2'000'000;  // the coordinator asks again

}  // namespace

void PartitionHost::delete_records(Offset offset, std::int64_t deadline_us, DeleteDone done) {
  if (!serves()) return done(kafka::ErrorCode::kNotLeaderOrFollower, kNoOffset);
  if (refuses_writes()) return done(kafka::ErrorCode::kPolicyViolation, kNoOffset);
  const Offset high_watermark = partition_.high_watermark();
  if (offset == kAllRecords) offset = high_watermark;
  if (offset < Offset(0) || offset > high_watermark)
    return done(kafka::ErrorCode::kOffsetOutOfRange, kNoOffset);
  // A purge also frees the ids of the jobs that have expired.
  const bool frees_ids = offset == high_watermark && !partition_.uniqueness().is_empty();
  if (offset <= partition_.deleted_below() && !frees_ids) return done(kafka::ErrorCode::kNone, log_start());
  CommandDone deleted = [this, answer = std::move(done)](kafka::ErrorCode error) mutable {
    answer(error, error == kafka::ErrorCode::kNone ? log_start() : kNoOffset);
  };
  if (share_if_any() != nullptr && offset > partition_.deleted_below())
    shard_.queue_events().delete_below(*this, offset, deadline_us, std::move(deleted));
  else
    propose(partition::DeleteRecords{offset}, deadline_us, std::move(deleted));
}

void PartitionHost::tell(const TransactionEvent& event, ToldDone done) {
  if (!serves() || is_copy()) return done(false);
  switch (partition_.judge(event)) {
    case Participation::Verdict::kNotYet:
      if (partition_.transactions().known().is_full()) shard_.refusals().note(Bound::kOpenTransactions);
      // A transaction begins when all have heard of the end of the one before. So what is still open here was
      // opened by an event of that one that came very late.
      if (const auto left = partition_.transactions().known().left_open_before(event))
        tell(*left, [](bool) {});
      return done(false);
    case Participation::Verdict::kKnown:
      return replica_->confirm_lead(
          std::move(done));  // a leader that was replaced may know less than there is
    case Participation::Verdict::kNew:
      break;
  }
  if (!has_room()) return produce_queue_.add_event(event, std::move(done));
  if (event.is_begin()) {
    const partition::BeginTransaction begin{event};
    auto logged = [done = std::move(done)](kafka::ErrorCode error) mutable {
      done(error == kafka::ErrorCode::kNone);
    };
    if (propose(begin, shard_.clock().monotonic_us() + kBeginPatienceUs, std::move(logged)))
      partition_.appended(begin);
    return;
  }
  produce_queue_.transaction_ended(event.producer);
  const std::int64_t now_ms = shard_.dating_ms();
  ProduceDone produced = [done = std::move(done)](const ProduceResult& result) mutable {
    done(result.error == kafka::ErrorCode::kNone);
  };
  (void)propose(build_end_marker(event, now_ms), partition_.admit_end(now_ms), produced);  // there is room
}

bool PartitionHost::propose(const partition::Command& command, std::int64_t deadline_us, CommandDone done,
                            multiraft::Urgency urgency) {
  const multiraft::Proposal proposal{
      .kind = EntryKind::kCommand, .payload = partition::encode(command), .urgency = urgency};
  const Term term = replica_->term();
  const auto index = replica_->propose({&proposal, 1});
  if (!index) {
    const bool busy = index.error() == multiraft::ProposeError::kBusy;
    done(busy ? kafka::ErrorCode::kRequestTimedOut : kafka::ErrorCode::kNotLeaderOrFollower);
    return false;
  }
  const std::int64_t patience_us = std::max<std::int64_t>(0, deadline_us - shard_.clock().monotonic_us());
  const auto late = [&shard = shard_, log_id = id_, index = *index, term] {
    if (PartitionHost* host = shard.host(log_id)) host->command_late(index, term);
  };
  rare_.edit().commands.push_back(
      {*index, term, shard_.deadlines().after(patience_us, late), std::move(done)});
  return true;
}

void PartitionHost::command_late(Index index, Term term) {
  auto& commands = rare_.edit().commands;
  const auto at = std::find_if(commands.begin(), commands.end(), [&](const Commanded& command) {
    return command.index == index && command.term == term;
  });
  if (at == commands.end()) return;
  Commanded late = std::move(*at);
  commands.erase(at);
  finish(std::move(late), kafka::ErrorCode::kRequestTimedOut);
}

void PartitionHost::settle_commands(const EntryHeader& applied) {
  while (!rare_->commands.empty() && rare_->commands.front().index <= applied.index) {
    auto& commands = rare_.edit().commands;
    Commanded command = std::move(commands.front());
    commands.erase(commands.begin());
    // Another leader's entry may stand where ours was proposed: then ours is gone.
    const bool ours = command.index == applied.index && command.term == applied.term;
    finish(std::move(command), ours ? kafka::ErrorCode::kNone : kafka::ErrorCode::kNotLeaderOrFollower);
  }
}

void PartitionHost::finish(Commanded command, kafka::ErrorCode error) {
  shard_.deadlines().cancel(command.deadline);
  command.done(error);
}

// While a transaction is open, the lost batch may be its end. The producer's next commit would then make aborted records
// visible.
std::optional<Slice> PartitionHost::stand_in(const EntryHeader& lost) const {
  if (partition_.transactions().first_undecided()) return std::nullopt;
  return empty_batch(lost.base_offset, lost.offset_count, static_cast<std::int32_t>(lost.term.value));
}

}  // namespace kontiki::broker
