#include "recovery/holes.h"

#include "model/record_batch.h"
#include "partition/command.h"
#include "partition/skips.h"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>
#include <utility>
#include <variant>

namespace kontiki::recovery {
namespace {

using partition::kBatchOffsetsMax;

// A beginning takes an index. An end takes an offset, too. The other offsets need empty batches.
bool has_room_for(const Hole& hole, const TransactionEvent& event) {
  const std::int64_t ends =
      std::ranges::count(hole.events, false, &TransactionEvent::is_begin) + (event.is_begin() ? 0 : 1);
  const std::int64_t offsets = hole.last.next_offset - hole.before.next_offset - ends;
  const auto batches = static_cast<std::uint64_t>((offsets + kBatchOffsetsMax - 1) / kBatchOffsetsMax);
  return offsets >= 0 && hole.events.size() + 1 + batches <= hole.last.index - hole.before.index;
}

// Without its end, a transaction would swallow all later ones of its producer. Without its beginning, its records would
// count although it was aborted.
class LostEvents {
 public:
  LostEvents(const partition::Partition& saved, std::vector<Hole>& holes) : saved_(saved), holes_(holes) {}

  void take(const Entry& entry) {
    if (entry.header.kind == EntryKind::kCommand) {
      const auto command = partition::decode(entry.payload.bytes());
      const auto* begin = command ? std::get_if<partition::BeginTransaction>(&*command) : nullptr;
      if (begin != nullptr) take(begin->event);
    }
    if (entry.header.kind != EntryKind::kData) return;
    const auto batch = RecordBatchView::parse(entry.payload.bytes());
    if (!batch || !batch->is_transactional()) return;
    if (const auto end = read_end_marker(*batch)) return take(*end);
    Producer& producer = producers_[batch->producer_id()];
    if (!producer.is_open && !producer.unbegun) producer.unbegun = {producer.holes, holes_.size()};
    producer.last_record = entry.header.base_offset;
    producer.holes = holes_.size();
    producer.newest.producer = batch->producer_id();
    producer.newest.epoch = batch->producer_epoch();
  }

  void finish() {
    for (auto& [id, producer] : producers_) begin_late(producer, producer.newest.number + 1);
  }

 private:
  using HoleRange = std::pair<std::size_t, std::size_t>;  // from, to
  struct Producer {
    TransactionEvent newest;
    bool is_open = false;
    std::size_t holes = 0;             // before its newest entry
    std::optional<HoleRange> unbegun;  // it has written outside of a transaction, behind these holes
    Offset last_record = kNoOffset;
    std::size_t holes_at_begin = 0;
  };

  void take(const TransactionEvent& event) {
    Producer& producer = producers_[event.producer];
    if (event.number <= producer.newest.number && (event.is_begin() || !producer.is_open)) return;
    begin_late(producer, event.is_begin() ? event.number - 1 : event.number);
    if (producer.is_open && event.number > producer.newest.number) {
      end_late(producer, {event.is_begin() ? producer.holes : producer.holes_at_begin, holes_.size()});
      producer.unbegun = {producer.holes_at_begin, holes_.size()};
      if (!event.is_begin()) begin_late(producer, event.number);
    }
    producer = {event, event.is_begin(), holes_.size(), std::nullopt, kNoOffset, holes_.size()};
  }

  void begin_late(Producer& producer, std::uint64_t number) {
    const auto range = std::exchange(producer.unbegun, std::nullopt);
    if (!range) return;
    producer.is_open = true;
    producer.newest.kind = TransactionEvent::Kind::kBegin;
    producer.newest.number = number;
    for (std::size_t i = range->second; i > range->first; --i)
      if (put(holes_[i - 1], producer.newest)) return;
  }

  // Only a snapshot behind the hole knows that the transaction was committed.
  void end_late(const Producer& producer, HoleRange range) {
    for (std::size_t i = range.first; i < range.second; ++i) {
      const bool is_committed =
          holes_[i].last.index <= saved_.applied() &&
          !saved_.transactions().is_aborted(producer.newest.producer, producer.last_record);
      TransactionEvent end = producer.newest;
      end.kind = is_committed ? TransactionEvent::Kind::kCommit : TransactionEvent::Kind::kAbort;
      if (put(holes_[i], end)) return;
    }
  }

  static bool put(Hole& hole, const TransactionEvent& event) {
    if (!has_room_for(hole, event)) return false;
    hole.events.push_back(event);
    return true;
  }

  const partition::Partition& saved_;
  std::vector<Hole>& holes_;
  std::map<ProducerId, Producer> producers_;
};

// The places of which something else than their own entries tells: the end of the segments, and the snapshot.
std::vector<LogStart> anchors_of(const LogSource& source, const partition::Partition* saved) {
  std::vector<LogStart> anchors = {source.state.end.last};
  if (saved != nullptr && !saved->epochs().starts().empty())
    anchors.push_back({saved->applied(), saved->epochs().starts().back().term, saved->high_watermark()});
  std::ranges::sort(anchors, {}, &LogStart::index);
  return anchors;
}

void for_each_stand_in(const Hole& hole, const EntryVisitor& visit) {
  LogStart last = hole.before;
  last.term = hole.last.term;
  for (const TransactionEvent& event : hole.events) add_event(last, event, visit);
  skip_offsets(last, hole.last.next_offset, visit);
  while (last.index < hole.last.index) add_entry(last, EntryKind::kTermStart, {}, visit);
}

void add_batch(LogStart& last, const Slice& batch, std::int64_t offsets, const EntryVisitor& visit) {
  const EntryHeader header{.index = last.index + 1,
                           .term = last.term,
                           .base_offset = last.next_offset,
                           .offset_count = static_cast<std::uint32_t>(offsets),
                           .kind = EntryKind::kData};
  stamp(batch.writable(), header.base_offset, leader_epoch_of(header.term));
  last = storage::FoundLog::end_of(header);
  visit({header, batch});
}

}  // namespace

Outcome<Scan> scan_log(const LogSource& source, const partition::Partition* saved) {
  Scan scan{.holes = {}, .last = source.state.start, .members = {}};
  Index members_at;
  if (source.snapshot && !source.snapshot->saved.configurations.empty())
    std::tie(members_at, scan.members) = source.snapshot->saved.configurations.back();
  const std::vector<LogStart> anchors = anchors_of(source, saved);
  const auto lose_up_to = [&](LogStart last) {
    if (last.index <= scan.last.index) return;
    last.term = std::max(last.term, scan.last.term);
    scan.holes.push_back({.before = std::exchange(scan.last, last), .last = last});
  };
  std::optional<LostEvents> events;
  if (saved != nullptr) events.emplace(*saved, scan.holes);
  const auto walked = source.walk(Index(0), [&](const Entry& entry, bool) {
    const EntryHeader& header = entry.header;
    for (const LogStart& anchor : anchors)
      if (anchor.index < header.index) lose_up_to(anchor);
    lose_up_to({header.index - 1, header.term, header.base_offset});
    scan.last = storage::FoundLog::end_of(header);
    if (header.kind == EntryKind::kConfiguration && header.index > members_at)
      if (auto members = multiraft::decode_configuration(entry.payload.bytes()))
        scan.members = std::move(members);
    if (events) events->take(entry);
  });
  if (!walked) return unexpected(walked.error());
  for (const LogStart& anchor : anchors) lose_up_to(anchor);
  if (events) events->finish();
  return scan;
}

std::vector<Lost> lost_in(const Scan& scan) {
  std::vector<Lost> lost;
  lost.reserve(scan.holes.size());
  for (const Hole& hole : scan.holes)
    lost.push_back({hole.before.index + 1, hole.last.index, hole.before.next_offset, hole.last.next_offset});
  return lost;
}

Outcome<void> walk_mended(const LogSource& source, const std::vector<Hole>& holes, Index from,
                          const EntryVisitor& visit) {
  auto hole = std::ranges::find_if(holes, [&](const Hole& one) { return one.last.index >= from; });
  const auto fill_below = [&](Index index) {
    for (; hole != holes.end() && hole->last.index < index; ++hole)
      for_each_stand_in(*hole, [&](const Entry& entry) {
        if (entry.header.index >= from) visit(entry);
      });
  };
  auto walked = source.walk(from, [&](const Entry& entry, bool) {
    fill_below(entry.header.index);
    visit(entry);
  });
  if (walked) fill_below(Index(std::numeric_limits<std::uint64_t>::max()));
  return walked;
}

void add_entry(LogStart& last, EntryKind kind, Slice payload, const EntryVisitor& visit) {
  ++last.index;
  visit({{.index = last.index, .term = last.term, .base_offset = last.next_offset, .kind = kind},
         std::move(payload)});
}

void add_event(LogStart& last, const TransactionEvent& event, const EntryVisitor& visit) {
  if (!event.is_begin()) return add_batch(last, build_end_marker(event, -1), 1, visit);
  add_entry(last, EntryKind::kCommand, partition::encode(partition::BeginTransaction{event}), visit);
}

void skip_offsets(LogStart& last, Offset to, const EntryVisitor& visit) {
  for (const partition::GapBatch& batch : partition::gap_batches({last.next_offset, to}, last.term))
    add_batch(last, batch.bytes, batch.offsets, visit);
}

}  // namespace kontiki::recovery
