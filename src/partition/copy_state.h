// CopyState: what a partition of a mirror's copy knows of its source, and the two commands that change it. A plain value, a
// function of the log; part of Partition. See docs/design/backup.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"

#include <cstdint>

namespace kontiki::partition {

// It stands before the batches that it speaks of. The log's start follows `start` as far as there are offsets.
struct FollowSource {
  Offset start{0};
  std::int32_t epoch = -1;  // the source's, of the next batches; -1: not known
  friend bool operator==(const FollowSource&, const FollowSource&) = default;
};

// No mirrored batch stands behind it, and no producer's batch before it.
struct PromoteCopy {
  bool notes_cut = false;  // false in the entries of early releases
  friend bool operator==(const PromoteCopy&, const PromoteCopy&) = default;
};

class CopyState {
 public:
  Offset source_start() const { return announced_.start; }
  const FollowSource& announced() const { return announced_; }
  // Of the last batch below `end`, which is the high watermark.
  std::int32_t source_epoch(Offset end) const {
    return end > epoch_from_ ? announced_.epoch : earlier_epoch_;
  }
  bool is_promoted() const { return is_promoted_; }
  // The log's end at the promotion. kNoOffset before it, and if the command has not asked for it.
  Offset cut() const { return cut_; }
  bool is_empty() const { return *this == CopyState(); }

  void apply(const FollowSource& follow, Offset end);
  void promote(Offset cut);

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const CopyState&, const CopyState&) = default;

 private:
  FollowSource announced_;
  // A leader may end between the command and its batches. The epoch before it counts until one of them is applied.
  Offset epoch_from_{0};
  std::int32_t earlier_epoch_ = -1;
  bool is_promoted_ = false;  // Invariant: then the fields above are empty.
  Offset cut_ = kNoOffset;
};

}  // namespace kontiki::partition
