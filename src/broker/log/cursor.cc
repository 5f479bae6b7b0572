#include "broker/log/cursor.h"

#include "broker/log/bucket_reader.h"
#include "model/record_batch.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kSkippedBytes = 128;  // that are read to skip a batch without records

bool has_no_records(const Slice& payload) {
  const auto batch = RecordBatchView::parse(payload.bytes());
  return batch && batch->record_count() == 0;
}

}  // namespace

Stretch Cursor::next(const ReadBudget& budget) {
  Stretch stretch;
  const Offset end = log_.end(isolation_);
  if (const ReadNotes* notes = log_.notes_.find(); notes != nullptr && position_ < end)
    position_ = std::min(notes->gaps.behind(position_), end);
  stretch.more = position_ < end;
  if (!log_.is_readable())
    stretch.error = kafka::ErrorCode::kNotLeaderOrFollower;
  else if (position_ < (log_.partition_.is_tiered() ? log_.start() : log_.partition_.log_start_offset()))
    stretch.error = kafka::ErrorCode::kOffsetOutOfRange;
  else if (stretch.more && (budget.bytes_max > 0 || budget.whole_first))
    position_ < log_.bucket_end() ? read_bucket(budget, end, stretch) : read(budget, end, stretch);
  if (stretch.pending) log_.wake_later(*stretch.pending, wake_up_);
  stretch.end = position_;
  return stretch;
}

Stretch Cursor::next_sound(const ReadBudget& budget) {
  position_ = std::max(position_, std::min(log_.behind_lost(position_), log_.end(isolation_)));
  return next(budget);
}

// `end` is of use only for held segments.
Result<storage::HeldRecords, storage::Error> Cursor::read_entries(std::size_t bytes,
                                                                  bool is_only_pass) const {
  constexpr auto kWait = storage::Wait::kNo;
  multiraft::Replica& replica = *log_.replica_;
  if (position_ < replica.log_start().next_offset) return replica.read_held_records(position_, bytes, kWait);
  auto entries = replica.read_from_offset(position_, bytes, is_only_pass ? storage::Wait::kNoAndOnce : kWait);
  if (!entries) return unexpected(std::move(entries.error()));
  return storage::HeldRecords{std::move(*entries), position_};
}

void Cursor::read(const ReadBudget& budget, Offset end, Stretch& stretch) {
  const ReadPlace place{.offset = position_};
  if (log_.is_loading(place)) {  // to look again costs as much as to read
    stretch.pending = place;
    return;
  }
  const std::size_t bytes = std::min(budget.step_bytes, budget.bytes_max);
  auto entries = read_entries(bytes, budget.is_only_pass);
  if (!entries && entries.error().code == storage::ErrorCode::kNotCached) {
    Loads& loads = log_.notes_.edit().loads;
    entries.error().piece->is_for_workers = budget.is_for_workers;
    loads.missed(place, std::move(*entries.error().piece));
    loads.load_ahead(*log_.replica_, place);
    stretch.pending = place;
    return;
  }
  log_.was_read(place);
  if (!entries) {
    stretch.error = log_.report(entries.error(), position_);
    return;
  }
  stretch.batches = std::move(entries->entries);
  take(budget, end, entries->end, stretch);
}

void Cursor::read_bucket(const ReadBudget& budget, Offset end, Stretch& stretch) {
  std::optional<BucketReader> bucket = log_.bucket();
  auto batches = bucket ? bucket->read(position_, std::min(budget.step_bytes, budget.bytes_max))
                        : unexpected(BucketReader::Stop::kFailed);
  if (batches) {
    stretch.batches = std::move(batches->entries);
    if (stretch.batches.empty()) stretch.skipped_bytes = kSkippedBytes;
    take(budget, end, batches->end, stretch);
  } else if (batches.error() == BucketReader::Stop::kPending) {
    stretch.pending = ReadPlace::of_download(position_);
  } else {
    stretch.error = kafka::ErrorCode::kKafkaStorageError;
  }
}

// Keeps the entries that the reader gets, and moves behind them. Clients never get a batch without records: some take
// an answer that has only those for one that was cut short.
void Cursor::take(const ReadBudget& budget, Offset end, Offset read_to, Stretch& stretch) {
  const Offset from = position_;
  std::size_t kept = 0;
  for (Entry& entry : stretch.batches) {
    if (entry.header.base_offset >= end) break;
    const Offset behind = entry.header.next_offset();
    if (has_no_records(entry.payload)) {
      stretch.skipped_bytes += kSkippedBytes;
    } else {
      const bool fits = stretch.bytes + entry.payload.size() <= budget.bytes_max;
      stretch.too_large = !fits && !(budget.whole_first && kept == 0);
      if (stretch.too_large) break;
      stretch.bytes += entry.payload.size();
      if (Entry& place = stretch.batches[kept++]; &place != &entry) place = std::move(entry);
    }
    position_ = behind;
  }
  stretch.batches.resize(kept);
  if (!stretch.too_large) position_ = std::max(position_, std::min(read_to, end));
  if (kept == 0 && position_ > from) log_.notes_.edit().gaps.add(from, position_);
  stretch.more = stretch.too_large || (position_ > from && position_ < end);
}

}  // namespace kontiki::broker
