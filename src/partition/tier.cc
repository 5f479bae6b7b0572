// Tier, and the queries of a Partition that depend on it.
#include "partition/tier.h"

#include "base/fields.h"
#include "model/era.h"
#include "partition/partition.h"

#include <algorithm>
#include <functional>

namespace kontiki::partition {
namespace {

// These are the letters "KPSP", as in snapshot.cc.
constexpr std::uint32_t kTieredSnapshotMagic = 0x5053504B;
constexpr std::uint16_t kTieredSnapshotVersion = 16;

Offset first_of_row(const ObjectRow& row) {
  return row.name.first;
}

}  // namespace

void ObjectRow::write(ByteWriter& out) const {
  write_fields(out, PlainFields{}, name.first, name.end, name.newest_ms, name.id, name.previous, bytes);
}

bool ObjectRow::read(ByteReader& in) {
  return read_fields(in, PlainFields{}, name.first, name.end, name.newest_ms, name.id, name.previous,
                     bytes) &&
         name.is_valid();
}

// A recovery may have dropped the command of the object before, so a gap is no programmer's error.
void Tier::apply(const AddObject& add, Term term, Offset start, Offset high_watermark) {
  const ObjectName& name = add.row.name;
  if (name.previous != last_id_ || name.first < end_) return;
  if (!is_of_era(term) || name.end > high_watermark || rows_.size() >= kRowsMax) return;
  rows_.push_back(add.row);
  bytes_ += add.row.bytes;
  end_ = name.end;
  last_id_ = name.id;
  delete_below(start);
}

void Tier::apply(const ReplaceObjects& replace, Term term, Offset start, Offset high_watermark) {
  Tier next;
  next.rows_.assign(replace.rows.begin(), replace.rows.end());
  next.end_ = replace.end;
  next.last_id_ = replace.rows.empty() ? kNoObject : replace.rows.back().name.id;
  next.era_ = era_of(term);
  if (is_of_era(term) || replace.end > high_watermark || !next.is_sound()) return;
  *this = std::move(next);
  count_bytes();
  delete_below(start);
}

void Tier::delete_below(Offset start) {
  while (!rows_.empty() && end_of(0) <= start) {
    bytes_ -= rows_.front().bytes;
    rows_.pop_front();
  }
}

bool Tier::is_of_era(Term term) const {
  return era_ >= era_of(term);
}

Offset Tier::end_of(std::size_t row) const {
  return std::min(rows_.at(row).name.end, row + 1 < rows_.size() ? rows_[row + 1].name.first : end_);
}

std::size_t Tier::row_from(Offset offset) const {
  const auto behind =
      static_cast<std::size_t>(std::ranges::upper_bound(rows_, offset, {}, first_of_row) - rows_.begin());
  return behind > 0 && end_of(behind - 1) > offset ? behind - 1 : behind;
}

bool Tier::is_sound() const {
  return end_ >= Offset(0) && rows_.size() <= kRowsMax &&
         std::ranges::adjacent_find(rows_, std::greater_equal(), first_of_row) == rows_.end() &&
         (rows_.empty() || (rows_.back().name.first < end_ && end_ <= rows_.back().name.end));
}

void Tier::count_bytes() {
  bytes_ = 0;
  for (const ObjectRow& row : rows_) bytes_ += row.bytes;
}

Slice Tier::around(const Slice& snapshot) const {
  if (is_blank()) return snapshot;
  ByteWriter out = begin_saved_state(kTieredSnapshotMagic, kTieredSnapshotVersion);
  write_fields(out, PlainFields{}, era_, end_, last_id_, rows_);
  out.raw(snapshot.bytes());
  return end_saved_state(std::move(out));
}

Result<Bytes, RestoreError> Tier::take_from(Bytes snapshot) {
  ByteReader header(snapshot);
  if (header.fixed<std::uint32_t>() != kTieredSnapshotMagic ||
      header.fixed<std::uint16_t>() != kTieredSnapshotVersion)
    return snapshot;
  auto saved = open_saved_state(snapshot, kTieredSnapshotMagic, kTieredSnapshotVersion);
  if (!saved) return unexpected(saved.error());
  *this = Tier();
  if (!read_fields(saved->in, PlainFields{}, era_, end_, last_id_, rows_) || !is_sound() || is_blank())
    return unexpected(RestoreError::kDamaged);
  count_bytes();
  return saved->in.raw(saved->in.left());
}

bool Partition::is_tiered() const {
  return config_.is_tiered || !tier().is_blank();
}

bool Partition::awaits_objects() const {
  return is_tiered() && !tier().is_of_era(started_term_);
}

// Until the rows are rebuilt, the bucket may have any record that was not deleted.
Offset Partition::first_kept_offset() const {
  if (awaits_objects()) return Offset(0);
  return tier().rows().empty() ? local_start_ : std::min(local_start_, tier().rows().front().name.first);
}

}  // namespace kontiki::partition
