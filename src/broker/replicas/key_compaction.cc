#include "broker/replicas/key_compaction.h"

#include "base/check.h"
#include "broker/replicas/fewer_records.h"

#include <xxhash.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

// The shard unpacks and packs a batch in one step. A larger one would keep it from answering its peers.
constexpr std::size_t kCompactedBatchFactor = 4;

}  // namespace

KeyTable::Slot KeyTable::hash_of(Bytes key) const {
  const XXH128_hash_t hash = XXH3_128bits_withSeed(key.data(), key.size(), seed_);
  return {.low = hash.low64, .high = hash.high64};
}

// Where the key stands, or would. There is always a free slot.
std::size_t KeyTable::place_of(const std::vector<Slot>& slots, const Slot& hash) {
  for (std::size_t i = hash.low;; ++i) {
    const std::size_t place = i & (slots.size() - 1);
    const Slot& slot = slots[place];
    if (slot.offset == kNoOffset || (slot.low == hash.low && slot.high == hash.high)) return place;
  }
}

void KeyTable::grow(Part& part) {
  std::vector<Slot> larger(part.slots.empty() ? 16 : 2 * part.slots.size());
  for (const Slot& slot : part.slots)
    if (slot.offset != kNoOffset) larger[place_of(larger, slot)] = slot;
  part.slots = std::move(larger);
}

bool KeyTable::put(Bytes key, Offset offset) {
  Slot hash = hash_of(key);
  Part& part = parts_[hash.high % kParts];
  if (4 * (part.used + 1) > 3 * part.slots.size()) grow(part);
  Slot& slot = part.slots[place_of(part.slots, hash)];
  if (slot.offset == kNoOffset) {
    if (used_ >= keys_max_) return false;
    ++used_;
    ++part.used;
  }
  hash.offset = offset;
  slot = hash;
  return true;
}

std::optional<Offset> KeyTable::find(Bytes key) const {
  const Slot hash = hash_of(key);
  const Part& part = parts_[hash.high % kParts];
  if (part.slots.empty()) return std::nullopt;
  const Slot& slot = part.slots[place_of(part.slots, hash)];
  return slot.offset == kNoOffset ? std::nullopt : std::optional(slot.offset);
}

void KeyTable::clear() {
  parts_ = {};
  used_ = 0;
}

// None if they cannot be read: then the batch stays as it is, and so may what it replaces, or is replaced by.
// Older versions left out each batch above decompressed_bytes_max, and never compared its keys with later ones. So in a
// file that `was_left_out` in part, such a batch must still be reported.
std::optional<Slice> KeyCompaction::records_of(const Entry& entry, const RecordBatchView& batch,
                                               bool was_left_out) {
  const std::size_t bytes_max = options_.decompressed_bytes_max * (was_left_out ? 1 : kCompactedBatchFactor);
  auto records = unpacked_records(entry.payload, batch, bytes_max);
  if (!records) leave_out(entry);
  return records;
}

void KeyCompaction::leave_out(const Entry& entry) {
  thorough_ = false;
  if (options_.unreadable != nullptr)
    *options_.unreadable = std::max(options_.unreadable->value_or(Offset(0)), entry.header.next_offset() - 1);
}

bool KeyCompaction::is_aborted(const Entry& entry, const RecordBatchView& batch) const {
  return batch.is_transactional() &&
         options_.transactions.is_aborted(batch.producer_id(), entry.header.base_offset);
}

// What is noted of a batch that has no room does no harm: its records stay, and are noted again.
bool KeyCompaction::note(const Entry& entry) {
  const auto batch = RecordBatchView::parse(entry.payload.bytes());
  if (!batch || batch->record_count() == 0 || batch->is_control() || is_aborted(entry, *batch)) return true;
  const auto records = records_of(entry, *batch, false);
  if (!records) return true;
  const bool is_first = newest_.is_empty();
  bool fits = true;
  bool is_sound = true;
  const bool readable = batch->for_each(records->bytes(), [&](const RecordBatchView::Record& record) {
    if (record.offset_delta < 0 || record.offset_delta > batch->last_offset_delta()) return is_sound = false;
    const Offset offset = entry.header.base_offset + record.offset_delta;
    return fits = !record.key || newest_.put(*record.key, offset);
  });
  // A batch with more keys than there will ever be room for is noted as far as it goes.
  if (!readable || !is_sound || (!fits && is_first)) leave_out(entry);
  return fits || is_first;
}

std::optional<Slice> KeyCompaction::reduce(const Entry& entry, std::optional<std::int64_t> compacted_ms) {
  const auto batch = RecordBatchView::parse(entry.payload.bytes());
  if (!batch || batch->record_count() == 0 || batch->is_control()) return std::nullopt;
  if (is_aborted(entry, *batch)) return with_records(*batch, {}, 0, Codec::kNone);
  const auto records = records_of(entry, *batch, compacted_ms == std::numeric_limits<std::int64_t>::max());
  if (!records) return std::nullopt;
  const bool deletions_go = compacted_ms && options_.now_ms - *compacted_ms > options_.delete_retention_ms;
  const std::int64_t since_ms = compacted_ms.value_or(options_.now_ms);
  std::vector<Bytes> left;
  const bool readable = batch->for_each(records->bytes(), [&](const RecordBatchView::Record& record) {
    const Offset offset = entry.header.base_offset + record.offset_delta;
    const bool is_replaced = record.key && newest_.find(*record.key).value_or(offset) > offset;
    const bool is_over = record.key && !record.value && deletions_go && !is_needed(offset);
    if (!is_replaced && !is_over) left.push_back(record.whole);
    if (!is_replaced && !is_over && record.key && !record.value)
      deletions_since_ms_ = std::min(deletions_since_ms_.value_or(since_ms), since_ms);
    return true;
  });
  if (!readable) leave_out(entry);
  if (!readable || left.size() == static_cast<std::size_t>(batch->record_count())) return std::nullopt;
  auto reduced = with_only(*batch, left);
  if (!reduced) leave_out(entry);
  return reduced;
}

}  // namespace kontiki::broker
