#include "broker/replicas/state_budget.h"

#include "base/check.h"
#include "broker/shard/shard_context.h"
#include "partition/partition.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kStepsOfStateBudget = 1024;

Finding state_finding(FindingKind kind, NodeId broker) {
  const bool is_full = kind == FindingKind::kStateFull;
  return {
      kind,
      broker,
      {},
      is_full
          ? fmt::format(
                "unique ids, tokens, batches, steps and delayed records have used up state.memory.bytes of broker {}",
                broker.value)
          : fmt::format(
                "the state of partitions, such as unique ids, takes over three quarters of state.memory.bytes of broker {}",
                broker.value),
      fmt::format("{} Shorten --unique-for, start more workers, or give the broker more memory.",
                  is_full ? "Its partitions refuse new ones until old ones end."
                          : "At the limit, its partitions refuse new unique ids.")};
}

}  // namespace

StateBytes StateBytes::of(const partition::Partition& partition) {
  // With the nodes and buckets of their containers.
  constexpr std::size_t kTimedId = 112, kUntilId = 160, kDelayed = 32, kProducer = 300, kRange = 128;
  const partition::Uniqueness& ids = partition.uniqueness();
  StateBytes bytes{
      .charged = (ids.applied.size() + ids.tokens.size()) * kTimedId + ids.until.size() * kUntilId +
                 partition.moves().waiting().size() * kDelayed + partition.batches().bytes() +
                 partition.steps().bytes() + partition.children().bytes() + partition.calls().bytes(),
      .other = partition.producers().size() * kProducer + partition.transactions().fates_bytes() +
               partition.tier().rows().size() * sizeof(partition::ObjectRow)};
  for (const auto& [group, window] : partition.share_groups().windows())
    bytes.other += window.ranges().size() * kRange + window.parked().saved_bytes();
  return bytes;
}

void StateBytes::replace(StateBytes before, StateBytes after) {
  CHECK(before.charged <= charged && before.other <= other && before.results <= results &&
            before.result_indexes <= result_indexes,
        "only what was counted is taken back");
  charged = charged - before.charged + after.charged;
  other = other - before.other + after.other;
  results = results - before.results + after.results;
  result_indexes = result_indexes - before.result_indexes + after.result_indexes;
}

StateBudget::StateBudget(ShardContext& shard)
    : shard_(shard), bytes_max_(shard.options().limits.state_bytes_max), told_(shard.shard_count()) {}

void StateBudget::count(LogId log_id, StateBytes bytes) {
  const StateBytes before = replicas_[log_id];
  set(log_id, {bytes.charged, bytes.other, before.results, before.result_indexes});
}

void StateBudget::count_result_index(LogId log_id, std::size_t bytes) {
  const StateBytes before = replicas_[log_id];
  set(log_id, {before.charged, before.other, bytes, std::min<std::size_t>(bytes, 1)});
}

bool StateBudget::is_result_index_too_large(std::size_t bytes) const {
  return broker_.results > bytes_max_ / 2 && bytes * broker_.result_indexes > bytes_max_ / 2;
}

void StateBudget::set(LogId log_id, StateBytes bytes) {
  own_.replace(std::exchange(replicas_[log_id], bytes), bytes);
  if (bytes == StateBytes()) replicas_.erase(log_id);
  const auto is_near = [this](std::size_t a, std::size_t b) {
    return std::max(a, b) - std::min(a, b) <= bytes_max_ / kStepsOfStateBudget;
  };
  const std::size_t from = shard_.number();
  const StateBytes told = told_[from];
  // An index of results grows by doubling and by whole chunks, so each change is told.
  const bool has_index_news =
      (own_.results != told.results || own_.result_indexes != told.result_indexes) && !shard_.is_stopped();
  if (!has_index_news && is_near(own_.charged, told.charged) && is_near(own_.other, told.other)) return;
  for (std::size_t to = 0; to < told_.size(); ++to)
    shard_.to_shard(to, [from, own = own_](ShardContext& at) { at.state_budget().take(from, own); });
}

void StateBudget::take(std::size_t shard, StateBytes bytes) {
  broker_.replace(std::exchange(told_[shard], bytes), bytes);
  if (shard_.number() == 0) show();
}

void StateBudget::show() {
  std::optional<FindingKind> kind;
  if (broker_.all() >= bytes_max_ - bytes_max_ / 4) kind = FindingKind::kStateHigh;
  if (broker_.charged >= bytes_max_) kind = FindingKind::kStateFull;
  if (kind == shown_) return;
  if (shown_) shard_.findings().clear(*shown_, shard_.self());
  if (kind) shard_.findings().raise(state_finding(*kind, shard_.self()));
  shown_ = kind;
}

// Each add of the libraries has a token. Tokens have a quarter more, so that the ids of one queue do not stop all others.
intake::StateRoom StateBudget::room_of(LogId log_id) const {
  if (broker_.charged >= bytes_max_) return {shard_.self(), broker_.charged < bytes_max_ + bytes_max_ / 4};
  for (const NodeId other : full_brokers_)
    if (const auto ref = shard_.cluster().partition(log_id);
        ref && metadata::has(ref->info().replicas, other))
      return {other};
  return {};
}

std::vector<LogId> StateBudget::charged_replicas() const {
  std::vector<LogId> charged;
  for (const auto& [log_id, bytes] : replicas_)
    if (bytes.charged > 0) charged.push_back(log_id);
  return charged;
}

}  // namespace kontiki::broker
