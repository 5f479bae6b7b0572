#include "recovery/finished_gaps.h"

#include "kafka/dead_letter.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"
#include "model/record_batch.h"
#include "share/groups.h"
#include "share/offset_set.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace kontiki::recovery {
namespace {

using GapRuns = std::vector<share::OffsetSet::Run>;

constexpr std::size_t kGapPartsMax = 4096;  // for one group; its readers pass the others

// The longest comes first.
Outcome<GapRuns> gaps_of(const PartitionCopy& copy, const std::vector<Entry>& tail) {
  share::OffsetSet offsets;
  const auto note = [&](const Entry& entry) {
    if (entry.header.kind != EntryKind::kData) return;
    const auto batch = RecordBatchView::parse(entry.payload.bytes());
    if (batch && batch->record_count() == 0)
      offsets.insert(entry.header.base_offset, entry.header.next_offset() - 1);
  };
  const Index in_segments = copy.source.state.end.last.index;
  const std::vector<Hole>& holes = copy.scan.holes;
  if (!holes.empty() && holes.front().before.index < in_segments) {
    const auto walked =
        walk_mended(copy.source, holes, holes.front().before.index + 1, [&](const Entry& entry) {
          if (entry.header.index <= in_segments) note(entry);
        });
    if (!walked) return unexpected(walked.error());
  }
  for (const Entry& entry : tail) note(entry);
  GapRuns gaps;
  for (const auto& [first, last] : offsets.runs()) gaps.push_back({first, last});
  std::ranges::sort(gaps, std::greater(),
                    [](const share::OffsetSet::Run& gap) -> std::int64_t { return gap.last - gap.first; });
  return gaps;
}

// A lost job that was delivered before keeps its state, so that the leader reports it.
std::vector<share::Part> untouched_parts(const share::Window& window, const GapRuns& gaps) {
  std::vector<share::Part> parts;
  for (const share::OffsetSet::Run& gap : gaps)
    for (Offset at = gap.first; at <= gap.last && parts.size() < kGapPartsMax;) {
      const share::Part part = window.part_from(at);
      const Offset last = std::min(part.last, gap.last);
      if (part.state == share::State::kAvailable && part.deliveries == 0)
        share::append(parts, {.first = at, .last = last, .state = share::State::kFinished});
      at = last + 1;
    }
  return parts;
}

Outcome<Offset> earliest_offset_of(const PartitionCopy& copy) {
  const LogSource& source = copy.source;
  Offset first = source.state.start.next_offset;
  if (!source.state.held.empty()) {
    const storage::HeldFile& held = source.state.held.front();
    const auto file =
        storage::open_segment_file(*source.disk, source.folder, source.log_id, held.first, held.number);
    if (!file) return failed(file.error());
    first = std::min(first, file->header ? file->header->prev.next_offset : Offset(0));
  }
  if (const auto& objects = copy.state.tier().rows(); !objects.empty())
    first = std::min(first, objects.front().name.first);
  return std::max(first, copy.state.deleted_below());
}

// A queue has its own group instead.
bool has_redrive_group(const metadata::Topic& topic) {
  return !metadata::is_queue(topic.configs) &&
         metadata::topic_config_value(topic.configs, metadata::kTakesDeadLetters) == "true";
}

}  // namespace

Outcome<std::vector<share::Change>> finish_gaps(const PartitionCopy& copy, const std::vector<Entry>& tail,
                                                const metadata::Cluster& cluster) {
  std::vector<share::Change> changes;
  const auto ref = cluster.partition(copy.source.log_id);
  if (!ref) return changes;
  share::Groups groups = copy.state.share_groups();
  const std::string redrives = kafka::redrive_group(ref->topic->name);
  const bool begins = has_redrive_group(*ref->topic) && groups.find(redrives) == nullptr;
  if (groups.is_empty() && !begins) return changes;
  const auto gaps = gaps_of(copy, tail);
  if (!gaps) return unexpected(gaps.error());
  const auto add = [&](share::Change change) {
    groups.apply(change);
    changes.push_back(std::move(change));
  };
  if (begins && !gaps->empty() && groups.room_of(redrives) > 0) {
    const auto start = earliest_offset_of(copy);
    if (!start) return unexpected(start.error());
    add({.group = redrives, .kind = share::Change::Kind::kBegin, .start = *start, .lock = {}, .parts = {}});
  }
  for (const auto& [group, window] : groups.windows()) {
    std::vector<share::Part> parts = untouched_parts(window, *gaps);
    while (!parts.empty() && !groups.has_room_for(parts)) parts.pop_back();
    if (!parts.empty()) add({.group = group, .start = {}, .lock = {}, .parts = std::move(parts)});
  }
  return changes;
}

}  // namespace kontiki::recovery
