#include "recovery/states.h"

#include "metadata/recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace kontiki::recovery {
namespace {

template <typename State>
Outcome<State> saved_state_of(const LogSource& source) {
  State state;
  if (!source.snapshot) return state;
  const auto restored = state.restore(source.snapshot->saved.state.bytes());
  if (restored || restored.error() != RestoreError::kNewer) return state;
  return failed(Problem::Kind::kUsage,
                fmt::format("a newer Kontiki has written {}/snapshot: use that version", source.folder));
}

template <typename State>
void apply_next(State& state, const Entry& entry) {
  state.apply(entry_after(state.applied(), entry.header.term, entry.header.kind, entry.payload));
}

struct MetadataReplay {
  MetadataState state;
  std::size_t holes = 0;
  LogId first_lost_log = {};  // the next id at the first hole
};

// `lost_logs`: so many logs were created in the first hole; none: the replay ends there.
Outcome<MetadataReplay> replay_past(const LogSource& source, std::optional<std::uint64_t> lost_logs) {
  auto saved = saved_state_of<metadata::Cluster>(source);
  if (!saved) return unexpected(saved.error());
  MetadataReplay replay{.state = {std::move(*saved), source.state.start}};
  metadata::Cluster& cluster = replay.state.cluster;
  LogStart& last = replay.state.last;
  const Index applied = cluster.applied();
  if (applied < last.index) return replay;
  const auto walked = source.walk(Index(0), [&](const Entry& entry, bool) {
    const EntryHeader& header = entry.header;
    if (header.index > std::max(last.index, applied) + 1 && replay.holes++ == 0) {
      replay.first_lost_log = cluster.next_log_id();
      cluster.recover({.next_log_id = cluster.next_log_id() + lost_logs.value_or(0)});
    }
    if (replay.holes > 0 && !lost_logs) return;
    last = storage::FoundLog::end_of(header);
    if (header.index > applied) apply_next(cluster, entry);
  });
  if (!walked) return unexpected(walked.error());
  last.index = std::max(last.index, applied);
  return replay;
}

std::set<LogId> logs_of(const metadata::Cluster& cluster) {
  std::set<LogId> logs = {kMetadataLog};
  for (const auto& [name, topic] : cluster.topics())
    for (const metadata::PartitionInfo& info : topic.partitions) logs.insert(info.log_id);
  return logs;
}

// With too few lost logs the newest log of the folder is unknown to the metadata, and with too many a log is missing.
bool explains(const MetadataReplay& replay, std::uint64_t lost_logs, const std::set<LogId>& logs) {
  const std::set<LogId> live = logs_of(replay.state.cluster);
  if (replay.holes > 1) return live == logs;
  const bool knows_all = std::ranges::all_of(logs, [&](LogId id) {
    return live.contains(id) || (id >= replay.first_lost_log && id < replay.first_lost_log + lost_logs);
  });
  return knows_all && (lost_logs == 0 || std::ranges::includes(logs, live));
}

}  // namespace

Entry entry_after(Index applied, Term term, EntryKind kind, Slice payload) {
  return {{.index = applied + 1, .term = term, .base_offset = Offset(0), .kind = kind}, std::move(payload)};
}

Outcome<MetadataState> replay_metadata(const LogSource& source, const std::set<LogId>& logs) {
  auto ended = replay_past(source, std::nullopt);
  if (!ended) return unexpected(ended.error());
  if (ended->holes == 0 || !source.is_alone) return std::move(ended->state);
  auto passed = replay_past(source, 0);
  if (!passed) return unexpected(passed.error());
  if (explains(*passed, 0, logs)) return std::move(passed->state);
  const LogId newest = *logs_of(passed->state.cluster).rbegin();
  if (passed->holes > 1 || logs.empty() || *logs.rbegin() <= newest) return std::move(ended->state);
  // If no partition was created behind the hole, the difference is only a bound, which does as well.
  const std::uint64_t lost_logs = *logs.rbegin() - newest;
  passed = replay_past(source, lost_logs);
  if (!passed) return unexpected(passed.error());
  return std::move(explains(*passed, lost_logs, logs) ? passed->state : ended->state);
}

Outcome<group::Groups> replay_groups(const LogSource& source) {
  auto groups = saved_state_of<group::Groups>(source);
  if (!groups) return groups;
  const auto walked = source.walk(groups->applied() + 1, [&](const Entry& entry, bool) {
    if (entry.header.kind != EntryKind::kCommand) return apply_next(*groups, entry);
    const auto command = group::decode(entry.payload.bytes());
    const auto* told = command ? std::get_if<group::TellTransaction>(&*command) : nullptr;
    // A hole has taken the end of the producer's transaction before this one.
    if (const auto end =
            told == nullptr ? std::nullopt : groups->transactions().left_open_before(told->event))
      apply_next(*groups, {entry.header, group::encode(group::TellTransaction{*end})});
    apply_next(*groups, entry);
  });
  if (!walked) return unexpected(walked.error());
  return groups;
}

Outcome<transaction::Transactions> replay_transactions(const LogSource& source) {
  auto all = saved_state_of<transaction::Transactions>(source);
  if (!all) return all;
  const auto walked =
      source.walk(all->applied() + 1, [&](const Entry& entry, bool) { apply_next(*all, entry); });
  if (!walked) return unexpected(walked.error());
  return all;
}

}  // namespace kontiki::recovery
