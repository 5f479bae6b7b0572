// Observer: the entries that replicas hold below the starts of their raft logs.

#include "broker/replicas/partition_host.h"
#include "sim/run/observer.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

constexpr std::size_t kHeldObservedBytes = 1u << 20;

}  // namespace

// Whole batches are judged as those of the log are. HeldJobs judges the others.
std::string Observer::read_held(std::size_t i, const Partition& group, Offset& from, Log* log) {
  multiraft::Replica& replica = *cluster_.host(i, group.id)->replica();
  const std::string who = fmt::format("n{}", i);
  while (from < replica.log_start().next_offset) {
    const auto found = replica.read_held_records(from, kHeldObservedBytes);
    if (!found)
      return fmt::format("{} on {}: cannot read offset {}: {}", group.name, who, from.value,
                         found.error().message);
    if (found->end <= from)
      return fmt::format("{} on {}: a read stays at offset {}", group.name, who, from.value);
    for (const Entry& entry : found->entries) {
      const auto facts = facts_of(entry.payload.bytes(), true);
      if (!facts || facts->base != entry.header.base_offset || facts->end() != entry.header.next_offset())
        return fmt::format("{} on {}: entry {} does not hold the batch that its header speaks of", group.name,
                           who, entry.header.index.value);
      if (watch_.compacts(group.key.topic)) {
        if (log != nullptr) log->payloads.push_back(entry.payload);
        continue;
      }
      if (RecordBatchView::parse(entry.payload.bytes())->record_count() != facts->count) continue;
      watch_.judge("log agreement", watch_.logs.observe(group.id, entry.header, facts->bytes, who));
      watch_.seen(group.key, *facts, who);
      if (log != nullptr) log->batches.emplace(facts->base, *facts);
      if (log != nullptr) log->payloads.push_back(entry.payload);
    }
    from = found->end;
  }
  return {};
}

std::string Observer::judge_held(std::size_t i, const Partition& group) {
  const WholeLogs::Topic* topic = watch_.whole_logs.topic(group.key.topic);
  multiraft::Replica& replica = *cluster_.host(i, group.id)->replica();
  const Index start = replica.log_start().index;
  if (topic == nullptr || !topic->keeps_unfinished || start == Index(0) || replica.state.damaged) return {};
  const WholeLogs::Partition& whole = watch_.whole_logs.partition(group.key);
  // A replica may have cleaned by entries that could not be read here yet.
  for (std::size_t other = 0; other < cluster_.size(); ++other)
    if (const auto* host = cluster_.host(other, group.id);
        host != nullptr && host->partition().applied() > whole.last())
      return {};
  std::vector<Entry> held;
  for (Index after; after < start;) {
    auto piece = replica.read_held(after + 1, start, kHeldObservedBytes);
    if (!piece)
      return fmt::format("{} on n{}: cannot read entry {}: {}", group.name, i, after.value + 1,
                         piece.error().message);
    held.insert(held.end(), piece->entries.begin(), piece->entries.end());
    after = piece->reached;
  }
  const std::string what = watch_.held_jobs.judge(group.key, whole.log, start, held);
  if (!what.empty()) watch_.judge("held jobs", fmt::format("{} on n{}: {}", group.name, i, what));
  return {};
}

std::uint64_t Observer::segment_bytes(std::size_t i, const Partition& group) {
  SimDisk& disk = cluster_.node(i).disk();
  const std::string folder = fmt::format("/groups/{}/", group.id.value);
  std::uint64_t bytes = 0;
  for (const std::string& path : disk.files())
    if (path.contains(folder) && !path.contains(".damaged") &&
        (path.ends_with(".seg") || path.ends_with(".held")))
      bytes += disk.contents(path)->size();
  return bytes;
}

}  // namespace kontiki::sim
