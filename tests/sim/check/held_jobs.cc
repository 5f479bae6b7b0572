#include "sim/check/held_jobs.h"

#include "partition/command.h"
#include "storage/held/held_types.h"
#include "storage/segments/segment_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <variant>

namespace kontiki::sim {
namespace {

// The simulator's clients compress nothing.
std::map<Offset, std::string_view> records_by_offset(const Entry& entry) {
  std::map<Offset, std::string_view> records;
  if (const auto batch = RecordBatchView::parse(entry.payload.bytes()))
    batch->for_each([&](const RecordBatchView::Record& record) {
      records[entry.header.base_offset + record.offset_delta] = as_text(record.whole);
      return true;
    });
  return records;
}

// Adds the offsets of its records. False if it is no part of the original.
bool is_part_of(const Entry& held, const Entry& original, std::set<Offset>& offsets) {
  if (held.header != original.header) return false;
  if (held.header.kind != EntryKind::kData) return held.payload == original.payload;
  const auto batch = RecordBatchView::parse(held.payload.bytes());
  if (!batch || batch->crc() != batch->computed_crc()) return false;
  const auto all = records_by_offset(original);
  return std::ranges::all_of(records_by_offset(held), [&](const auto& record) {
    offsets.insert(record.first);
    return all.contains(record.first) && all.at(record.first) == record.second;
  });
}

bool is_placeholder_of(const Entry& held, const EntryHeader& whole) {
  return held.header.term <= whole.term &&
         held == storage::placeholder_behind({whole.index - 1, held.header.term, whole.base_offset});
}

}  // namespace

bool HeldJobs::Replayed::is_owed(Offset offset) const {
  if (offset < state.deleted_below()) return false;
  if (state.share_groups().is_empty() || state.moves().waiting_in(offset, offset + 1) > 0) return true;
  for (const auto& [group, window] : state.share_groups().windows())
    if (offset >= owed_from.at(group) && window.part_from(offset).state != share::State::kFinished)
      return true;
  return std::ranges::any_of(state.moves().plans(), [&](const partition::MovePlan& plan) {
    return std::ranges::any_of(
               plan.letters, [&](const auto& part) { return part.first <= offset && offset <= part.last; }) ||
           std::ranges::any_of(plan.due, [&](const auto& record) { return record.offset == offset; });
  });
}

bool HeldJobs::Replayed::is_any_owed(const EntryHeader& header) const {
  for (Offset at = header.base_offset; at < header.next_offset(); ++at)
    if (is_owed(at)) return true;
  return false;
}

HeldJobs::Replayed& HeldJobs::replayed(const PartitionKey& key, const FoundLog& log) {
  Replayed& replay = partitions_[key];
  for (const Entry& entry : std::span(log.entries).subspan(replay.state.applied().value)) {
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    const bool is_first = replay.state.share_groups().is_empty();
    if (change != nullptr && change->kind == share::Change::Kind::kBegin)
      replay.owed_from[change->group] = is_first ? change->start : entry.header.base_offset;
    replay.state.apply(entry);
  }
  return replay;
}

std::string HeldJobs::judge(const PartitionKey& key, const FoundLog& log, Index start,
                            std::span<const Entry> held) {
  const Replayed& replay = replayed(key, log);
  const share::Groups& groups = replay.state.share_groups();
  std::set<Offset> offsets;
  std::int64_t pages = 0, steps = 0;
  for (const Entry& entry : held) {
    const Entry& whole = log.entries.at(entry.header.index.value - 1);
    if (is_placeholder_of(entry, whole.header)) continue;
    if (!is_part_of(entry, whole, offsets))
      return fmt::format("the held entry {} is not that of the log", entry.header.index.value);
    pages += groups.live_pages_in(entry.header.index, entry.header.index);
    steps += replay.state.steps().live_entries_in(entry.header.index, entry.header.index);
  }
  if (const std::int64_t live = replay.state.steps().live_entries_in(Index(1), start); steps != live)
    return fmt::format("{} of the {} entries with steps up to entry {} are held", steps, live, start.value);
  if (const std::int64_t live = groups.live_pages_in(Index(1), start); pages != live)
    return fmt::format("{} of the {} live pages up to entry {} are held", pages, live, start.value);
  const Offset end = log.entries.at(start.value - 1).header.next_offset();
  for (Offset at(0); at < end; ++at) {
    if (!replay.is_owed(at)) continue;
    if (!offsets.contains(at))
      return fmt::format("offset {} is dropped, though the state after entry {} needs it", at.value,
                         log.entries.size());
    ++records_found_;
  }
  return {};
}

std::uint64_t HeldJobs::unfinished_bytes(const PartitionKey& key, const FoundLog& log) {
  const Replayed& replay = replayed(key, log);
  std::uint64_t bytes = 0;
  for (const Entry& entry : log.entries) {
    if (replay.state.share_groups().live_pages_in(entry.header.index, entry.header.index) > 0)
      bytes += storage::kSegmentEntryBytes + entry.payload.size();
    if (!replay.is_any_owed(entry.header)) continue;
    bytes += storage::kSegmentEntryBytes + RecordBatchView::kHeaderBytes;
    for (const auto& [offset, record] : records_by_offset(entry))
      if (replay.is_owed(offset)) bytes += record.size();
  }
  return bytes;
}

}  // namespace kontiki::sim
