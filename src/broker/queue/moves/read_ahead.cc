#include "broker/queue/moves/read_ahead.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kReadAheadMs = 600'000;     // later records would hold the budget for too long
constexpr std::size_t kChosenMemoryBytes = 160;    // beside the bytes of the record
constexpr std::size_t kWastedBytesMin = 1u << 20;  // fewer are not worth a choice

}  // namespace

void ReadAhead::prepare(std::span<const partition::WaitingRecord> due,
                        const partition::WaitingRecords& waiting, std::int64_t now_ms) {
  // Records that come in the order of their due times waste little. They must not delay a later choice either.
  if (read_bytes_ < 2 * moved_bytes_) read_bytes_ = moved_bytes_ = 0;
  const bool is_wasteful = read_bytes_ >= 2 * moved_bytes_ + std::max(kWastedBytesMin, charged_bytes_ / 2);
  const auto is_known = [&](const partition::WaitingRecord& record) { return is_chosen(record.offset); };
  if (is_wasteful && !std::ranges::all_of(due, is_known)) choose(waiting, now_ms);
  for (const partition::WaitingRecord& record : due) moved_bytes_ += record.bytes;
}

void ReadAhead::choose(const partition::WaitingRecords& waiting, std::int64_t now_ms) {
  drop();
  read_bytes_ = moved_bytes_ = 0;
  const std::size_t bytes_max = budget_.share_of_new_user();
  last_ = waiting.front();
  for (const partition::WaitingRecord& record : waiting.all()) {
    const std::size_t bytes = record.bytes + kChosenMemoryBytes;
    if (record.due_ms - kReadAheadMs > now_ms || charged_bytes_ + bytes > bytes_max) break;
    chosen_.push_back({.offset = record.offset, .due_ms = record.due_ms});
    charged_bytes_ += bytes;
    last_ = record;
  }
  std::ranges::sort(chosen_, {}, &Chosen::offset);
  budget_.bytes += charged_bytes_;
  ++budget_.users;
}

void ReadAhead::drop_if_used_up(const partition::WaitingRecords& waiting) {
  if (last_ && (waiting.empty() || *last_ < waiting.front())) drop();
}

void ReadAhead::drop() {
  if (!std::exchange(last_, std::nullopt)) return;
  chosen_ = std::vector<Chosen>();
  budget_.bytes -= std::exchange(charged_bytes_, 0);
  --budget_.users;
}

std::vector<ReadAhead::Chosen>::iterator ReadAhead::first_from(Offset offset) {
  return std::ranges::lower_bound(chosen_, offset, {}, &Chosen::offset);
}

bool ReadAhead::is_chosen(Offset offset) {
  const auto at = first_from(offset);
  return at != chosen_.end() && at->offset == offset;
}

std::size_t ReadAhead::copy_from(const RecordBatchView& batch) {
  const auto end = first_from(offset_behind(batch));
  auto next = std::ranges::find(first_from(batch.base_offset()), end, false, &Chosen::was_copied);
  if (next == end) return 0;
  const std::size_t bytes =
      visit_chosen(batch, next->offset, [&](Offset offset, const RecordBatchView::Record& record) {
        for (; next != end && next->offset <= offset; ++next)
          if (!std::exchange(next->was_copied, true) && next->offset == offset)
            next->copy = std::make_unique<DueCopy>(DueCopy{due_copy(record, next->due_ms), batch.codec()});
        return next == end ? offset_behind(batch) : next->offset;
      });
  count_read(bytes);
  return bytes;
}

std::optional<DueCopy> ReadAhead::take(Offset offset) {
  const auto at = first_from(offset);
  if (at == chosen_.end() || at->offset != offset || at->copy == nullptr) return std::nullopt;
  return std::move(*std::exchange(at->copy, nullptr));
}

}  // namespace kontiki::broker
