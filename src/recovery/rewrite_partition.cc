#include "recovery/rewrite_partition.h"

#include "base/crc32c.h"
#include "metadata/names.h"
#include "model/record_batch.h"
#include "partition/command.h"
#include "partition/skips.h"
#include "recovery/finished_gaps.h"
#include "recovery/held_files.h"
#include "recovery/loss_commands.h"
#include "recovery/partition_copy.h"
#include "storage/codec.h"
#include "storage/snapshots.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::recovery {
namespace {

// Takes all entries of the segments in their order, and writes those segments anew that need it. A start makes their
// indexes.
class SegmentRewriter {
 public:
  SegmentRewriter(const PartitionCopy& copy, const std::string& folder, storage::FileSwap& swap)
      : copy_(copy),
        folder_(folder),
        swap_(swap),
        end_(copy.source.state.end),
        last_(copy.source.state.start) {}

  void take(const Entry& entry) {
    const std::vector<storage::SegmentFile>& files = copy_.source.segments;
    const bool begins_file = next_ < files.size() && files[next_].first == entry.header.index;
    if (begins_file || last_ == copy_.source.state.start) begin(begins_file ? &files[next_++] : nullptr);
    last_ = storage::FoundLog::end_of(entry.header);
    if (file_) add_to_segment(copy_.source.log_id, entry, *file_);
  }

  storage::SegmentsEnd finish() {
    if (file_) end_ = {last_, first_, file_->bytes()};
    close();
    return end_;
  }

 private:
  void close() {
    if (file_) file_->finish();
    file_.reset();
  }

  void begin(const storage::SegmentFile* old) {
    close();
    first_ = last_.index + 1;
    const std::vector<storage::SegmentFile>& files = copy_.source.segments;
    const Index last = next_ < files.size() ? files[next_].first - 1 : end_.last.index;
    const bool has_hole = std::ranges::any_of(copy_.scan.holes, [&](const Hole& hole) {
      return hole.before.index < last && hole.last.index >= first_;
    });
    const bool has_borrowed = std::ranges::any_of(copy_.source.borrowed, [&](const Entry& entry) {
      return entry.header.index >= first_ && entry.header.index <= last;
    });
    const bool is_sound =
        old != nullptr && old->header && old->header->prev == last_ && !copy_.source.cut.contains(old->first);
    if (is_sound && !has_hole && !has_borrowed) return;
    storage::SegmentHeader header{.log_id = copy_.source.log_id, .prev = last_};
    if (old != nullptr && old->is_compacted()) {
      header.version = storage::kCompactedVersion;
      header.compacted_ms = old->header->compacted_ms;
    }
    for (const char* suffix : {".seg", ".idx"})
      swap_.set_aside(copy_.source.folder + "/" + storage::number_name(first_.value, suffix));
    file_.emplace(swap_.add(folder_ + "/" + storage::number_name(first_.value, ".seg")));
    file_->add(storage::encode_segment_header(header));
  }

  const PartitionCopy& copy_;
  const std::string& folder_;
  storage::FileSwap& swap_;
  storage::SegmentsEnd end_;
  LogStart last_;
  Index first_;                           // of the present segment
  std::size_t next_ = 0;                  // of the old segments
  std::optional<storage::NewFile> file_;  // none: the present segment stays as it is
};

Outcome<storage::FoundLog> mend_holes(const PartitionCopy& copy, const std::string& folder,
                                      storage::FileSwap& swap) {
  const LogSource& source = copy.source;
  const Index in_segments = source.state.end.last.index;
  const bool are_segments_sound =
      (copy.scan.holes.empty() || copy.scan.holes.front().before.index >= in_segments) &&
      (source.borrowed.empty() || source.borrowed.front().header.index > in_segments) && source.cut.empty() &&
      std::ranges::all_of(source.segments,
                          [](const storage::SegmentFile& file) { return file.header.has_value(); });
  storage::FoundLog log{.state = source.state, .tail = {}, .committed = {}};
  SegmentRewriter segments(copy, folder, swap);
  const Index from = (are_segments_sound ? in_segments : source.state.start.index) + 1;
  const auto walked = walk_mended(source, copy.scan.holes, from, [&](const Entry& entry) {
    if (entry.header.index <= in_segments) return segments.take(entry);
    log.tail.push_back(entry);
  });
  if (!walked) return unexpected(walked.error());
  log.state.end = segments.finish();
  auto held = mend_held(source, folder, swap);
  if (!held) return unexpected(held.error());
  log.state.held = std::move(*held);
  return log;
}

Entry moved_behind(const LogStart& last, Entry entry) {
  entry.header.index = last.index + 1;
  entry.header.base_offset = last.next_offset;
  if (entry.header.kind != EntryKind::kData) return entry;
  entry.payload = Slice::copy_of(entry.payload.bytes());
  entry.payload_crc.reset();
  stamp(entry.payload.writable(), entry.header.base_offset, leader_epoch_of(entry.header.term));
  return entry;
}

// The skipped offsets belong to the old term. A consumer that asks where that term ended then keeps its position.
void skip(const PartitionCopy& copy, const Forced& forced, storage::FoundLog& log) {
  if (forced.skipped == 0) return;
  std::vector<Entry> unsure;
  if (forced.skipped_from < log.last().next_offset) {
    const auto first =
        log.tail.begin() + static_cast<std::ptrdiff_t>(copy.unsure - log.tail.front().header.index);
    unsure.assign(first, log.tail.end());
    log.tail.erase(first, log.tail.end());
  }
  const EntryVisitor append = [&](const Entry& entry) { log.tail.push_back(entry); };
  LogStart last = log.last();
  if (last.term == Term(0)) {
    last.term = Term(1);
    add_entry(last, EntryKind::kTermStart, {}, append);
  }
  skip_offsets(last, last.next_offset + forced.skipped, append);
  for (Entry& entry : unsure) append(moved_behind(log.last(), std::move(entry)));
}

}  // namespace

void add_snapshot(LogId log_id, const LogSource::Snapshot& snapshot, const std::string& folder,
                  storage::FileSwap& swap) {
  const Slice state = multiraft::encode_saved_state(snapshot.saved);
  storage::NewFile file = swap.add(folder + "/snapshot");
  file.add(storage::encode_snapshot_header({.version = storage::kFormatVersion,
                                            .log_id = log_id,
                                            .applied = snapshot.applied,
                                            .bytes = state.size(),
                                            .crc = crc32c(state.bytes())}));
  file.add(state);
  file.finish();
}

Outcome<storage::FoundLog> rewrite_partition(LogSource source, const Plan& plan, const Forced& forced,
                                             const std::string& folder, storage::FileSwap& swap) {
  const auto copy = PartitionCopy::examine(std::move(source));
  if (!copy) return unexpected(copy.error());
  const LogSource& from = copy->source;
  if (copy->scan.last != forced.copy.value_or(Copy{}).last ||
      copy->unsure_from < forced.copy.value_or(Copy{}).unsure_from)
    return failed(Problem::Kind::kDisk,
                  fmt::format("{} does not read as it did for its report", from.folder));
  auto log = mend_holes(*copy, folder, swap);
  if (!log) return log;
  for (const storage::SegmentFile& file : copy->passed_files) {
    swap.set_aside(file.path);
    swap.set_aside(file.index_path);
  }
  const Configuration members{
      .voters = {forced.keeper}, .outgoing = {}, .learners = {}, .epoch = forced.epoch};
  if (!from.snapshot || from.lacks_state()) swap.set_aside(from.folder + "/snapshot");
  if (const LogStart& start = from.state.start; from.lacks_state())
    add_snapshot(
        from.log_id,
        {start.index, {{{start.index, members}}, partition::Partition::starting_after(start).snapshot()}},
        folder, swap);

  skip(*copy, forced, *log);
  const EntryVisitor append = [&](const Entry& entry) { log->tail.push_back(entry); };
  LogStart last = log->last();
  last.term = forced.term;
  add_entry(last, EntryKind::kTermStart, {}, append);
  add_entry(last, EntryKind::kConfiguration, multiraft::encode_configuration(members), append);
  if (forced.may_lose())
    for (const auto& command :
         partition::skip_move_numbers(copy->state, from.log_id, last.term, last.next_offset))
      add_entry(last, EntryKind::kCommand, partition::encode(command), append);
  const auto finished = finish_gaps(*copy, log->tail, plan.metadata);
  if (!finished) return unexpected(finished.error());
  for (const share::Change& change : *finished)
    add_entry(last, EntryKind::kCommand, partition::encode(change), append);
  for (const partition::Command& command : loss_commands(*copy, forced))
    add_entry(last, EntryKind::kCommand, partition::encode(command), append);
  // The coordinators of a local plan are on other brokers, and may have told the ends already.
  const bool lacks_coordinators =
      plan.is_local ? forced.may_lose() : plan.metadata.topic(metadata::kTransactionsTopic) == nullptr;
  if (!lacks_coordinators) return log;
  for (TransactionEvent event : open_transactions(copy->state.transactions().known())) {
    event.kind = TransactionEvent::Kind::kAbort;
    add_event(last, event, append);
  }
  return log;
}

}  // namespace kontiki::recovery
