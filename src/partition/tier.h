// Tier: the objects in a bucket that hold the old records of one partition. It is a part of the replicated state. A value.
// See docs/design/storage.md.
#pragma once

#include "base/bytes_io.h"
#include "base/result.h"
#include "base/saved_state.h"
#include "model/object_name.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace kontiki::partition {

struct ObjectRow {
  ObjectName name;
  std::uint64_t bytes = 0;

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);
  friend bool operator==(const ObjectRow&, const ObjectRow&) = default;
};

// The bucket has this object. The command is ignored unless the object follows the newest one.
struct AddObject {
  ObjectRow row;
  friend bool operator==(const AddObject&, const AddObject&) = default;
};

// The leader has listed the bucket in a new era. Only the first such command of an era counts.
struct ReplaceObjects {
  std::vector<ObjectRow> rows;
  // The last object counts up to here.
  Offset end{0};
  friend bool operator==(const ReplaceObjects&, const ReplaceObjects&) = default;
};

class Tier {
 public:
  // So many rows take 16 MiB.
  static constexpr std::size_t kRowsMax = (16u << 20) / sizeof(ObjectRow);

  // `start` and `high_watermark` are those of the partition, and `term` is that of the entry.
  void apply(const AddObject& add, Term term, Offset start, Offset high_watermark);
  void apply(const ReplaceObjects& replace, Term term, Offset start, Offset high_watermark);
  // Drops the rows that have no offset from `start` on.
  void delete_below(Offset start);

  bool is_blank() const { return end_ == Offset(0) && era_ == 0; }
  const std::deque<ObjectRow>& rows() const { return rows_; }
  // The next object begins here, or later. No local record from here on may be deleted by local retention.
  Offset end() const { return end_; }
  // The next object must name this one as its previous.
  ObjectId last_id() const { return last_id_; }
  std::uint64_t bytes() const { return bytes_; }
  // The log has not gone back in time since the rows were made.
  bool is_of_era(Term term) const;
  // The offset behind those for which the row with this number counts.
  Offset end_of(std::size_t row) const;
  // The number of the first row that counts for an offset from this one on, or the count of the rows.
  std::size_t row_from(Offset offset) const;

  // Version 16 of a partition's snapshot has the tier, and then a whole snapshot of an older version.
  Slice around(const Slice& snapshot) const;
  // Takes the tier from such a snapshot, and returns the one inside. It returns an older snapshot as it is.
  Result<Bytes, RestoreError> take_from(Bytes snapshot);

  friend bool operator==(const Tier&, const Tier&) = default;

 private:
  bool is_sound() const;
  void count_bytes();

  // Invariant: their first offsets rise, and lie below end_.
  std::deque<ObjectRow> rows_;
  Offset end_{0};
  ObjectId last_id_;
  std::uint64_t era_ = 0;

  // Invariant: it is the sum over the rows.
  std::uint64_t bytes_ = 0;
};

}  // namespace kontiki::partition
