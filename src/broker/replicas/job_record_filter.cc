#include "broker/replicas/job_record_filter.h"

#include "broker/replicas/fewer_records.h"
#include "partition/forgotten_aborts.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace kontiki::broker {
namespace {

storage::RecordFilter::Left left_whole(const Entry& entry) {
  return {.payload = entry.payload, .record_bytes = {static_cast<std::uint32_t>(entry.payload.size())}};
}

// Pages and steps are the commands that the state points to.
std::int64_t live_commands_in(const partition::Partition& state, Index first, Index last) {
  return state.share_groups().live_pages_in(first, last) + state.steps().live_entries_in(first, last);
}

}  // namespace

JobRecordFilter::Needed JobRecordFilter::needed_in(const storage::EntrySpan& span) const {
  const Offset kept = std::clamp(partition_.deleted_below(), span.from, span.to);
  const auto records =
      span.has_expired
          ? partition::NeededOffsets(partition_, rules_()).count(span.from, span.to)
          : partition::NeededOffsets::Count{.sum = span.to - kept, .is_whole = kept == span.from};
  const std::int64_t commands = live_commands_in(partition_, span.first, span.last);
  return {.count = static_cast<std::uint64_t>(records.sum + commands), .is_whole = records.is_whole};
}

JobRecordFilter::Left JobRecordFilter::sift(const Entry& entry, bool has_expired) const {
  const EntryHeader& header = entry.header;
  if (header.kind != EntryKind::kData)
    return live_commands_in(partition_, header.index, header.index) > 0 ? left_whole(entry) : Left();
  if (header.next_offset() <= partition_.deleted_below()) return {};
  const auto batch = RecordBatchView::parse(entry.payload.bytes());
  if (!batch) return left_whole(entry);
  if (is_compacted_ && !has_expired && (batch->record_count() == 0 || batch->is_control())) {
    Left filler = left_whole(entry);
    filler.is_filler = true;
    return filler;
  }
  const bool is_undecided = header.base_offset >= partition_.last_stable_offset();
  const bool may_be_aborted = batch->is_transactional() && !batch->is_control() &&
                              (is_undecided || !partition_.has_committed_records(*batch));
  // Such a batch may stand for a billion skipped offsets.
  if ((has_expired || may_be_aborted) && batch->record_count() == 0) return {};
  // By these rules every record is needed that is not deleted.
  constexpr partition::NeededOffsets::Rules kAllUndeleted{.keeps_unfinished = true, .awaits_group = true};
  const bool is_cut = header.base_offset < partition_.deleted_below() && batch->record_count() > 0;
  Left left = has_expired || may_be_aborted ? needed_records(entry, *batch, rules_())
              : is_cut                      ? needed_records(entry, *batch, kAllUndeleted)
                                            : left_whole(entry);
  left.may_be_aborted = may_be_aborted && left.payload;
  return left;
}

bool JobRecordFilter::has_values(const Entry& command) const {
  const auto decoded = partition::decode(command.payload.bytes());
  const auto* save = decoded ? std::get_if<partition::SaveSteps>(&*decoded) : nullptr;
  return save != nullptr &&
         std::ranges::any_of(save->steps, [](const JobStep& step) { return !step.value.empty(); });
}

Offset JobRecordFilter::forgotten_below() const {
  return partition::aborts_forgotten_below(partition_.transactions());
}

std::optional<Offset> JobRecordFilter::forgotten_in(const Slice& snapshot) const {
  partition::Partition offered(partition_.config());
  if (!offered.restore(snapshot.bytes())) return std::nullopt;
  return partition::aborts_forgotten_below(offered.transactions());
}

// A batch that cannot be unpacked or packed again stays whole.
JobRecordFilter::Left JobRecordFilter::needed_records(const Entry& entry, const RecordBatchView& batch,
                                                      const partition::NeededOffsets::Rules& rules) const {
  const partition::NeededOffsets needed(partition_, rules);
  if (needed.count(entry.header.base_offset, entry.header.next_offset()).sum == 0) return {};
  const auto records = unpacked_records(entry.payload, batch, unpacked_bytes_max_);
  if (!records) return left_whole(entry);
  const std::vector<bool> marks = needed.marks(entry.header.base_offset, entry.header.next_offset());
  std::vector<Bytes> kept;
  std::size_t kept_bytes = 0;
  bool is_sound = true;
  const bool is_readable = batch.for_each(records->bytes(), [&](const RecordBatchView::Record& record) {
    is_sound = record.offset_delta >= 0 && static_cast<std::size_t>(record.offset_delta) < marks.size();
    if (!is_sound || !marks[static_cast<std::size_t>(record.offset_delta)]) return is_sound;
    kept.push_back(record.whole);
    kept_bytes += record.whole.size();
    return true;
  });
  if (!is_readable || !is_sound) return left_whole(entry);
  if (kept.empty()) return {};
  Left left{.payload = std::ssize(kept) == batch.record_count() ? entry.payload : with_only(batch, kept)};
  if (!left.payload) return left_whole(entry);
  // Compressed records share the packed bytes by their own sizes.
  const std::size_t packed_bytes = left.payload->size() - RecordBatchView::kHeaderBytes;
  left.record_bytes.reserve(kept.size());
  for (const Bytes record : kept)
    left.record_bytes.push_back(static_cast<std::uint32_t>(record.size() * packed_bytes / kept_bytes));
  return left;
}

}  // namespace kontiki::broker
