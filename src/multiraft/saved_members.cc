#include "multiraft/saved_members.h"

#include "base/log.h"
#include "multiraft/configuration_codec.h"
#include "storage/repair/segment_repair.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

storage::Error damaged_configuration(Index index) {
  return {storage::ErrorCode::kDamaged,
          fmt::format("the configuration in entry {} cannot be read", index.value)};
}

// `saved`: those that came with the snapshot. The configuration of a log that was never cut is the one that
// it was created with.
Result<void, storage::Error> restore_configurations(storage::Store& store, const storage::RecoveredLog& found,
                                                    const Configurations& saved, raft::Restored& restored) {
  const auto after = std::find_if(saved.begin(), saved.end(),
                                  [&](const auto& one) { return one.first > found.start.index; });
  // A salvaged log may start before the first of them.
  if (found.start.index > Index(0) && !saved.empty())
    restored.configuration = (after == saved.begin() ? after : std::prev(after))->second;
  for (const EntryHeader& header : found.configurations) {
    auto read = store.read(found.log_id, header.index, header.index, 1);
    // Devices stumble, and a survey can pass a damaged neighbour or correct one bit.
    if (!read && read.error().is_damage()) {
      store.segment_repair().survey_now(found.log_id);
      read = store.read(found.log_id, header.index, header.index, 1);
    }
    const auto known = std::ranges::find(saved, header.index, &Configurations::value_type::first);
    if (!read && read.error().is_damage() && known != saved.end()) {
      restored.configurations.push_back(*known);
      continue;
    }
    if (!read) return unexpected(read.error());
    auto configuration = decode_configuration(read->front().payload.bytes());
    if (!configuration) return unexpected(damaged_configuration(header.index));
    restored.configurations.emplace_back(header.index, std::move(*configuration));
  }
  return {};
}

// How far the log may be cut without a newer snapshot, so that a disk that was full gets room back before
// anything new is written. Not beyond what is surely committed, nor beyond a configuration that the snapshot
// lacks.
Index covered_log(const storage::RecoveredLog& found, const Configurations& saved, Index applied) {
  const Index covered = std::min(applied, found.committed);
  for (const EntryHeader& header : found.configurations)
    if (header.index <= covered &&
        std::ranges::find(saved, header.index, &Configurations::value_type::first) == saved.end())
      return header.index - 1;
  return covered;
}

}  // namespace

Result<Recovered, storage::Error> recover(storage::Store& store, const storage::RecoveredLog& found,
                                          const Configuration& first, StateMachine& machine) {
  const auto damaged = [](std::string why) {
    return unexpected(storage::Error{storage::ErrorCode::kDamaged, std::move(why)});
  };
  if (found.damage) return damaged(*found.damage);
  raft::Restored restored;
  restored.hard_state = found.hard_state;
  restored.start = found.start.index;
  restored.start_term = found.start.term;
  restored.commit = found.committed;
  restored.configuration = first;
  for (const storage::TermSpan& span : found.terms) restored.trail.push_back({span.term, span.last});
  auto snapshot = store.load_snapshot(found.log_id);
  // A log from its first entry on says all of it again, also when it was compacted.
  if (!snapshot && snapshot.error().is_damage() && found.start.index == Index(0)) {
    log(LogLevel::kWarning, "{}: {}; its state is rebuilt from its log", machine.log_name(),
        snapshot.error().message);
    snapshot = std::optional<storage::Store::Snapshot>();
  }
  if (!snapshot) return unexpected(snapshot.error());
  if (*snapshot ? (*snapshot)->applied < found.start.index : found.start.index > Index(0))
    return damaged("the log was cut but the snapshot that stands for it is missing");
  const auto saved = *snapshot ? decode_saved_state((*snapshot)->state) : SavedState{};
  if (!saved) return damaged("the snapshot's content cannot be read");
  if (auto members = restore_configurations(store, found, saved->configurations, restored); !members)
    return unexpected(members.error());
  if (!*snapshot) return Recovered{std::move(restored), Index(0), Index(0)};
  if (!machine.restore(saved->state)) return damaged("the snapshot's content cannot be read");
  const Index applied = (*snapshot)->applied;
  return Recovered{std::move(restored), applied, covered_log(found, saved->configurations, applied)};
}

// The state together with every configuration that the log may come to start with.
Slice state_to_save(const Replica& replica, const Slice& state, Index applied) {
  SavedState saved{{}, state};
  for (const auto& [index, configuration] : replica.core().configurations())
    if (index <= applied) saved.configurations.emplace_back(index, configuration);
  return encode_saved_state(saved);
}

// Until the log is dropped it begins as before, afterwards where the snapshot says: a start may find either.
Slice state_to_install(const Replica& replica, const SnapshotTransfer& snapshot, const Slice& state) {
  SavedState saved{{}, state};
  for (const auto& [index, configuration] : replica.core().configurations())
    if (index <= replica.core().commit()) saved.configurations.emplace_back(index, configuration);
  saved.configurations.emplace_back(snapshot.start.index, snapshot.configuration);
  return encode_saved_state(saved);
}

}  // namespace kontiki::multiraft
