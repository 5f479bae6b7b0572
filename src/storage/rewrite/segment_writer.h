// SegmentWriter: writes one new file of entries, and makes it durable. The file is the copy of a segment
// (docs/format/segment.md) or a held segment (docs/format/held.md). It counts once its owner has put it in place; a start
// removes the others. Owned by the step of the Store that fills it, and used on its shard.
#pragma once

#include "storage/held/held_types.h"
#include "storage/rewrite/rewrite_parts.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::storage {

// The copy has the version of a compacted segment, because a start takes the length of such a one from its file.
Segment empty_copy_of(const Segment& original);
// `number` must be new in the store.
Segment empty_held_segment(std::uint64_t number);
// Whether a file of so many bytes leaves as much room for the write-ahead log.
bool has_room_for_copy(const RewriteParts& parts, LogId log_id, std::uint64_t bytes);

class SegmentWriter {
 public:
  // `empty` is the result of a function above.
  SegmentWriter(const RewriteParts& parts, const Log& log, Segment empty);

  const Segment& segment() const { return segment_; }
  const Indexer& indexer() const { return indexer_; }
  bool is_empty() const { return segment_.bytes == kSegmentHeaderBytes; }
  bool is_syncing() const { return is_syncing_; }
  bool wants_sync() const;

  // Entries come by rising index. add() only collects them for write().
  void add(const EntryHeader& header, const Slice& payload);
  Result<void, Error> write();
  // `done` runs later, unless the writer is destroyed before. Requires an entry, and no other sync.
  void sync(HeldDone done);
  // Makes the file durable, under the rules of sync(). A held segment also gets its index and a durable name.
  void finish(std::int64_t compacted_ms, HeldDone done);
  // Removes the files.
  void abandon();

 private:
  bool is_held() const { return segment_.number != 0; }
  bool has_lost_name() const;
  void fail(const Error& error, HeldDone done);

  const RewriteParts& parts_;
  const LogId log_id_;
  const std::uint64_t epoch_;
  Segment segment_;
  Indexer indexer_;  // counts the entries in segment_
  const std::string path_;
  std::shared_ptr<env::File> file_;
  std::vector<Slice> pieces_;  // to be written
  std::uint64_t written_ = kSegmentHeaderBytes;
  std::uint64_t synced_ = 0;
  bool is_syncing_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kontiki::storage
