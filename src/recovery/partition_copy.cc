#include "recovery/partition_copy.h"

#include "partition/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace kontiki::recovery {
namespace {

void pass_hole(const LogStart& start, PartitionCopy& copy) {
  LogSource& source = copy.source;
  const LogStart old = std::exchange(source.state.start, start);
  const Offset uploaded = std::min(copy.state.tier().end(), start.next_offset);
  copy.passed = Lost{old.index + 1, start.index, std::max(old.next_offset, uploaded), start.next_offset};
  copy.passed_files = std::exchange(source.segments, {});
  source.state.end = {.last = start, .first = {}};
  std::erase_if(source.entries, [&](const Entry& entry) { return entry.header.index <= start.index; });
}

LogStart end_of(const partition::Partition& saved) {
  return {saved.applied(), saved.epochs().starts().back().term, saved.high_watermark()};
}

// Local retention may have removed every segment. Readers use the bucket only below the start, so stand-ins would hide it.
// They also stop at offsets below the start that the bucket lacks. So the log starts where the bucket ends.
void pass_uploaded(PartitionCopy& copy) {
  constexpr std::uint64_t kStandIns = 100'000;
  const LogSource& source = copy.source;
  const LogStart& old = source.state.start;
  const Offset uploaded = copy.state.tier().end();
  if (source.state.end.last.index > old.index || uploaded <= old.next_offset) return;
  if (!source.state.hard.doubt.open || copy.state.epochs().starts().empty()) return;
  LogStart start = end_of(copy.state);
  for (const std::vector<Entry>* entries : {&source.entries, &source.borrowed})
    if (!entries->empty())
      if (const EntryHeader& first = entries->front().header; first.index <= start.index)
        start = {first.index - 1, first.term, first.base_offset};
  if (start.index <= old.index) return;
  // Nothing tells the index of that offset. Any will do that leaves room for the stand-ins.
  if (start.next_offset > uploaded)
    start = {start.index - std::min(kStandIns, start.index - old.index - 1), start.term, uploaded};
  pass_hole(start, copy);
}

// The snapshot may be ahead of the log: a hole has taken the log's end, or a leader has just sent the snapshot.
void follow_snapshot(PartitionCopy& copy) {
  LogSource& source = copy.source;
  const partition::Partition& saved = copy.state;
  if (saved.applied() > source.last().index && !source.is_alone)
    std::erase_if(source.entries, [&](const Entry& entry) { return entry.header.index > source.committed; });
  pass_uploaded(copy);
  if (saved.applied() > source.last().index + kStandInsInMemoryMax && !saved.epochs().starts().empty())
    pass_hole(end_of(saved), copy);
  if (source.entries.empty()) return;
  const EntryHeader first = source.entries.front().header;
  if (first.index > source.state.end.last.index + kStandInsInMemoryMax)
    pass_hole({first.index - 1, first.term, first.base_offset}, copy);
}

// The ids of unique jobs belong to the batch that directly follows them.
bool announces_batch(const Entry& entry) {
  if (entry.header.kind != EntryKind::kCommand) return false;
  const auto command = partition::decode(entry.payload.bytes());
  const auto* jobs = command ? std::get_if<partition::UniqueJobs>(&*command) : nullptr;
  return jobs != nullptr && jobs->has_batch;
}

Outcome<void> replay(PartitionCopy& copy) {
  const LogSource& source = copy.source;
  partition::Partition& state = copy.state;
  const Index committed = std::max({source.committed, source.state.end.last.index, state.applied()});
  copy.unsure = state.applied() + 1;
  copy.unsure_from = state.high_watermark();
  bool fits = true;
  auto walked = walk_mended(source, copy.scan.holes, state.applied() + 1, [&](const Entry& entry) {
    const EntryHeader& header = entry.header;
    fits = fits && header.index == state.applied() + 1 && header.base_offset == state.high_watermark();
    if (!fits) return;
    state.apply(entry);
    const bool stays_with_next =
        header.index == committed && header.index > source.state.end.last.index && announces_batch(entry);
    if (header.index > committed || stays_with_next) return;
    copy.unsure = header.index + 1;
    copy.unsure_from = header.next_offset();
  });
  if (!walked || (fits && state.high_watermark() == copy.scan.last.next_offset)) return walked;
  return failed(
      Problem::Kind::kDamaged,
      fmt::format(
          "the entries in {} do not follow on their snapshot. Move the file {}/snapshot elsewhere, and "
          "run this command again",
          source.folder, source.folder));
}

}  // namespace

Outcome<PartitionCopy> PartitionCopy::examine(LogSource source) {
  PartitionCopy copy{.source = std::move(source)};
  std::optional<LogSource::Snapshot>& snapshot = copy.source.snapshot;
  if (snapshot) {
    const auto restored = copy.state.restore(snapshot->saved.state.bytes());
    if (!restored && restored.error() == RestoreError::kNewer)
      return failed(
          Problem::Kind::kUsage,
          fmt::format("a newer Kontiki has written {}/snapshot: use that version", copy.source.folder));
    if (!restored) snapshot.reset();
  }
  follow_snapshot(copy);
  if (copy.source.lacks_state()) copy.state = partition::Partition::starting_after(copy.source.state.start);
  auto scan = scan_log(copy.source, &copy.state);
  if (!scan) return unexpected(scan.error());
  copy.scan = std::move(*scan);
  if (auto replayed = replay(copy); !replayed) return unexpected(replayed.error());
  return copy;
}

std::vector<TransactionEvent> open_transactions(const Participation& known) {
  std::vector<TransactionEvent> open;
  for (const auto& [producer, newest] : known.all())
    if (newest.is_open)
      open.push_back({.producer = producer, .epoch = newest.epoch, .number = newest.number});
  return open;
}

}  // namespace kontiki::recovery
