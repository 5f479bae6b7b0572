#include "broker/api/records/fetch_pass.h"

#include "broker/api/records/answer_budget.h"
#include "broker/api/records/nearest_replica.h"
#include "broker/replicas/command_host.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/offsets_reader.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace kontiki::broker {
namespace {

// A shard that reads more than this at once lets its other work wait too long: a millisecond for half of a
// megabyte.
constexpr std::size_t kStepBytes = 128u << 10;
constexpr std::size_t kVisitBytes = 128;  // that could be read while a partition is looked at

FetchAnswer elsewhere(ShardContext& shard, const FetchRead& read) {
  FetchAnswer answer = refusal(read.want.partition, kafka::ErrorCode::kNotLeaderOrFollower);
  const ShardContext::Leader leader = shard.other_leader_of(read.log_id);
  if (leader.node != kNoNode) answer.data.current_leader = {leader.node.value, leader_epoch_of(leader.term)};
  return answer;
}

// A coordinator of transactions has no records.
FetchAnswer empty(const FetchRead& read) {
  FetchAnswer answer;
  answer.data.partition_index = read.want.partition;
  answer.data.high_watermark = 0;
  answer.data.last_stable_offset = 0;
  answer.data.log_start_offset = 0;
  answer.data.aborted_transactions.reset();
  if (read.want.fetch_offset != 0) answer.data.error_code = kafka::ErrorCode::kOffsetOutOfRange;
  return answer;
}

bool is_at_end(const FetchAnswer& answer) {
  return answer.bytes == 0 && !answer.more && !answer.undecided && !has_error(answer);
}

FetchAnswer fetch_step(PartitionHost& host, const FetchPass& pass, const kafka::FetchRequest::Partition& want,
                       const PartitionReader::FetchLimits& limits) {
  return pass.near.empty() ? host.reader().fetch(want, pass.isolation_level, limits)
                           : fetch_nearest(host, pass.near, want, pass.isolation_level, limits);
}

// Only the leader has these records, so a consumer's rack does not matter.
FetchAnswer fetch_step(CoordinatorHost& host, const FetchPass& pass,
                       const kafka::FetchRequest::Partition& want,
                       const PartitionReader::FetchLimits& limits) {
  return host.reader().fetch(want, pass.isolation_level, limits);
}

// One step. True if the partition may give more.
template <class Host>
bool read_from(AnswerBudget& budget, Host& host, FetchPass& pass, FetchRead& read) {
  if (pass.nothing_yet && !budget.has_room()) {
    pass.lost_grant = true;
    pass.nothing_yet = false;
    pass.bytes_left = 0;
  }
  FetchAnswer& answer = read.answer;
  const std::size_t begun = answer.batches.size();
  kafka::FetchRequest::Partition want = read.want;
  if (begun != 0) {
    want.fetch_offset = answer.next.value;
    want.last_fetched_epoch = -1;
    want.partition_max_bytes -= static_cast<std::int32_t>(answer.bytes);
  } else {
    read.changes = host.reader().changes();
  }
  const PartitionReader::FetchLimits limits{
      .step_bytes = kStepBytes, .bytes_max = pass.bytes_left, .whole_first = pass.nothing_yet};
  FetchAnswer step = fetch_step(host, pass, want, limits);
  if (step.bytes > pass.bytes_left) {
    pass.overdrawn_bytes = step.bytes - pass.bytes_left;
    pass.overdrawn_shard = read.shard;
    budget.overdraw(pass.overdrawn_bytes);
  }
  pass.bytes_left -= std::min(pass.bytes_left, step.bytes);
  pass.work += step.bytes + step.skipped_bytes;
  if (step.bytes != 0) pass.nothing_yet = false;
  if (step.too_large) {
    pass.work += kStepBytes;  // it was read all the same
    // The answer is full, as it is with Kafka, which would send a part of the batch.
    if (std::cmp_less_equal(pass.bytes_left, want.partition_max_bytes)) pass.bytes_left = 0;
  }
  const bool more = step.more && step.bytes + step.skipped_bytes != 0;
  if (begun == 0) {
    answer = std::move(step);
  } else if (step.bytes != 0) {  // else the next fetch is told what there is to say
    step.bytes += answer.bytes;
    step.data.aborted_transactions = std::move(answer.data.aborted_transactions);
    step.named = std::move(answer.named);
    answer.batches.insert(answer.batches.end(), step.batches.begin(), step.batches.end());
    step.batches = std::move(answer.batches);
    answer = std::move(step);
  }
  if constexpr (std::is_same_v<Host, PartitionHost>) host.reader().name_aborted(answer, begun);
  return more;
}

// True if the partition is to be visited once more.
template <class Host>
bool visit_host(ShardContext& shard, Host* host, FetchPass& pass, FetchRead& read) {
  const FetchWaiter waiter{pass.home, pass.run};
  switch (pass.kind) {
    case FetchPass::Kind::kRead:
      if (host == nullptr)
        read.answer =
            pass.near.empty() ? elsewhere(shard, read) : send_to_leader(shard, read.log_id, read.want);
      else if (read_from(shard.answer_budget(), *host, pass, read))
        return true;
      // The choice of a follower depends on the time, too.
      read.is_at_end = pass.near.empty() && is_at_end(read.answer);
      return false;
    case FetchPass::Kind::kLoad:
      return false;  // see load()
    case FetchPass::Kind::kWatch:
      read.is_watched = host != nullptr && host->reader().changes() == read.changes;
      if (read.is_watched)
        host->reader().purgatory().add(waiter);
      else
        pass.changes = true;
      return false;
    case FetchPass::Kind::kUnwatch:
      if (host != nullptr) host->reader().purgatory().remove(waiter);
      return false;
  }
  return false;
}

bool visit(ShardContext& shard, FetchPass& pass, FetchRead& read) {
  const CommandHost* commands = shard.replicas().command_host(read.log_id);
  if (commands == nullptr) return visit_host(shard, shard.host(read.log_id), pass, read);
  if (CoordinatorHost* host = shard.replicas().coordinator(read.log_id))
    return visit_host(shard, host, pass, read);
  if (pass.kind == FetchPass::Kind::kRead)
    read.answer = commands->leads() ? empty(read) : elsewhere(shard, read);
  return false;
}

// The pass goes home when what the partition misses is in memory.
void load(ShardContext& shard, std::unique_ptr<FetchPass> pass) {
  const FetchRead& read = pass->reads[pass->next];
  const ReadPlace pending = *read.answer.pending;
  PartitionHost* host = shard.host(read.log_id);
  pass->next = pass->reads.size();
  if (host == nullptr) return advance(shard, std::move(pass));
  host->partition_log().await(
      pending, [&shard, pass = std::move(pass)]() mutable { advance(shard, std::move(pass)); });
}

// Moves on to the next partition that the pass has to visit. False if there is none.
bool find_next(FetchPass& pass) {
  const auto is_unchanged = [](const FetchRead& read) { return read.is_at_end && read.is_watched; };
  if (pass.kind != FetchPass::Kind::kUnwatch)
    while (pass.next < pass.reads.size() && is_unchanged(pass.reads[pass.next])) ++pass.next;
  return pass.next < pass.reads.size();
}

void go_on_later(ShardContext& shard, std::unique_ptr<FetchPass> pass) {
  shard.executor().post([&shard, pass = std::move(pass)]() mutable { advance(shard, std::move(pass)); });
}

}  // namespace

FetchAnswer refusal(std::int32_t partition, kafka::ErrorCode error) {
  FetchAnswer answer;
  answer.data.partition_index = partition;
  answer.data.high_watermark = -1;
  answer.data.aborted_transactions.reset();
  answer.data.error_code = error;
  return answer;
}

bool has_error(const FetchAnswer& answer) {
  return answer.data.error_code != kafka::ErrorCode::kNone || answer.data.diverging_epoch.epoch >= 0;
}

void advance(ShardContext& shard, std::unique_ptr<FetchPass> pass) {
  pass->work = 0;
  while (find_next(*pass) && pass->reads[pass->next].shard == shard.number()) {
    if (pass->kind == FetchPass::Kind::kLoad) return load(shard, std::move(pass));
    if (!visit(shard, *pass, pass->reads[pass->next])) ++pass->next;
    pass->work += kVisitBytes;
    if (pass->work >= kStepBytes) return go_on_later(shard, std::move(pass));
  }
  const bool over = pass->next == pass->reads.size();
  if (over && pass->kind == FetchPass::Kind::kUnwatch) return;
  const std::size_t to = over ? pass->home : pass->reads[pass->next].shard;
  shard.to_shard(to, [over, pass = std::move(pass)](ShardContext& at) mutable {
    const FetchPass::Step step = over ? pass->at_home : advance;
    step(at, std::move(pass));
  });
}

}  // namespace kontiki::broker
