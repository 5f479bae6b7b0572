#include "broker/queue/job_memory.h"

#include "base/check.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/worker_output.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::size_t kStateBytesPerJobByte = 4;
constexpr std::size_t kJobMemoryShares = 8;
// One round frees so much more than it must, so that rounds are rare and short.
constexpr std::size_t kJobMemoryStepBytes = 1u << 20;
constexpr std::int64_t kJobMemoryShortageUs = 600'000'000;
constexpr std::int64_t kForgetTriesPatienceUs = 5'000'000;
// A leader has each verdict twice, and any replica may become the leader.
constexpr std::size_t kRememberedVerdictBytes = 200;

void shrink_job_memory(PartitionHost& host, JobMemory::Kind kind, std::size_t bytes) {
  switch (kind) {
    case JobMemory::kTraces:
      return host.notes_to_shrink().shrink_traces_to(bytes);
    case JobMemory::kRunTimes:
      return host.tries_to_shrink().run_times().shrink_to(bytes);
    case JobMemory::kVerdicts:
      if (ShareHost* sharing = host.share_if_any()) sharing->keep_verdicts(bytes / kRememberedVerdictBytes);
      return host.keep_verdicts(bytes / kRememberedVerdictBytes);
    case JobMemory::kHistories:
      return host.tries_to_shrink().histories().shrink_to(bytes);
    case JobMemory::kErrors:
      return host.notes_to_shrink().shrink_errors_to(bytes);
    case JobMemory::kEndings:
      return host.notes_to_shrink().shrink_endings_to(bytes);
    case JobMemory::kKinds:
      break;
  }
}

}  // namespace

JobMemory::JobMemory(ShardContext& shard)
    : shard_(shard),
      bytes_max_(shard.options().limits.state_bytes_max / kStateBytesPerJobByte / shard.shard_count()),
      progress_(std::min(share::ProgressNotes::kBrokerBytesMax / shard.shard_count(),
                         bytes_max_ / kJobMemoryShares)) {}

std::size_t JobMemory::bytes() const {
  return std::accumulate(all_.begin(), all_.end(), progress_.bytes());
}

JobMemory::Sizes JobMemory::sizes_of(const PartitionHost& host) {
  const share::JobNotes& notes = host.partition().job_notes();
  Sizes sizes{};
  sizes[kTraces] = notes.trace_bytes();
  sizes[kRunTimes] = host.tries().run_times().bytes();
  sizes[kVerdicts] = host.partition().share_groups().recent_verdicts().size() * kRememberedVerdictBytes;
  sizes[kHistories] = host.tries().histories().bytes();
  sizes[kErrors] = notes.error_bytes();
  sizes[kEndings] = notes.ending_bytes();
  return sizes;
}

void JobMemory::set(LogId partition, const Sizes& sizes) {
  const bool is_empty = sizes == Sizes{};
  if (is_empty && !replicas_.contains(partition)) return;
  const Sizes before = std::exchange(replicas_[partition], sizes);
  for (std::size_t kind = 0; kind < kKinds; ++kind) {
    CHECK(before[kind] <= all_[kind], "only what was counted is taken back");
    all_[kind] = all_[kind] - before[kind] + sizes[kind];
  }
  if (is_empty) replicas_.erase(partition);
}

void JobMemory::count(PartitionHost& host) {
  set(host.id(), sizes_of(host));
  if (bytes() <= bytes_max_) return;
  const std::size_t assured = bytes_max_ / kJobMemoryShares;
  const std::size_t goal = bytes_max_ - std::min(assured / 2, kJobMemoryStepBytes);
  for (std::size_t kind = 0; kind < kKinds && bytes() > goal; ++kind)
    if (all_[kind] > assured)
      shrink(static_cast<Kind>(kind), all_[kind] - std::min(bytes() - goal, all_[kind] - assured));
}

// The largest replicas shrink to one size, so an outage in one queue leaves the few errors of another.
void JobMemory::shrink(Kind kind, std::size_t bytes) {
  short_until_us_[kind] = shard_.clock().monotonic_us() + kJobMemoryShortageUs;
  std::vector<std::pair<std::size_t, LogId>> rising;
  for (const auto& [partition, sizes] : replicas_)
    if (sizes[kind] > 0) rising.emplace_back(sizes[kind], partition);
  std::ranges::sort(rising);
  std::size_t replicas_left = rising.size();
  for (auto [size, partition] : rising) {
    const std::size_t allowed = bytes / replicas_left--;
    if (PartitionHost* host = size > allowed ? shard_.host(partition) : nullptr) {
      shrink_job_memory(*host, kind, allowed);
      const Sizes sizes = sizes_of(*host);
      set(partition, sizes);
      size = sizes[kind];
    }
    bytes -= std::min(size, allowed);
  }
}

void JobMemory::upkeep(PartitionHost& host) {
  if (host.tries().is_empty()) return count(host);
  // The next leader may have to write the letters of an open plan again.
  const bool moves_letters = std::ranges::any_of(
      host.partition().moves().plans(),
      [](const partition::MovePlan& plan) { return !plan.letters.empty() && !plan.has_results(); });
  const std::int64_t since_ms = host.retention_policy().kept_since_ms();
  partition::TryLog& tries = host.tries_to_shrink();
  tries.run_times().expire(host.log_start(), since_ms);
  const bool had_errors = tries.histories().expire(host.log_start(), moves_letters ? 0 : since_ms);
  count(host);
  // An error often quotes its job, so it must leave the snapshot too. Only a further entry leads to a new snapshot.
  if (had_errors && host.serves() && !host.is_copy())
    host.propose(share::AdoptNotes{.group = host.name().topic},
                 shard_.clock().monotonic_us() + kForgetTriesPatienceUs, [](kafka::ErrorCode) {});
}

bool JobMemory::thin_out(const PartitionHost& copy, share::AdoptNotes& adopted) const {
  const auto is_short = [this](Kind kind) { return shard_.clock().monotonic_us() < short_until_us_[kind]; };
  const share::JobNotes& notes = copy.partition().job_notes();
  std::erase_if(adopted.errors, [&](const std::pair<Offset, std::string>& error) {
    const std::string_view known = notes.error_of(error.first);
    return known.empty() ? is_short(kErrors)
                         : is_short(kTraces) && known == share::split_reason(error.second).reason;
  });
  if (is_short(kEndings)) {
    adopted.lowers_known_from = false;
    std::erase_if(adopted.endings,
                  [&](const share::JobNotes::Ending& ending) { return ending.last < notes.known_from(); });
  }
  return adopted.lowers_known_from || adopted.known_from > notes.known_from() || !adopted.endings.empty() ||
         !adopted.gone_endings.empty() || !adopted.errors.empty() || !adopted.gone_errors.empty();
}

}  // namespace kontiki::broker
