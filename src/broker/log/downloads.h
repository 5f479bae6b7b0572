// Downloads: the pieces and indexes of objects that the readers of one shard need, in one bounded cache in memory. A part of
// the shard. See docs/design/storage.md.
#pragma once

#include "broker/shard/lifetime.h"
#include "broker/shard/timer.h"
#include "env/object_store.h"
#include "model/object_bytes.h"
#include "partition/tier.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class Downloads {
 public:
  // The index of an object, or one of its pieces.
  struct Part {
    LogId log_id;
    const partition::ObjectRow& row;
    // It is null for the index.
    const ObjectPiece* piece = nullptr;
  };
  // It has the index or the batches.
  struct Content {
    ObjectIndex index;
    std::vector<Slice> batches;
  };
  enum class Failure : std::uint8_t { kNone, kBucket, kObject };
  // Without content or a failure, the part is on its way.
  struct Found {
    std::shared_ptr<const Content> content = nullptr;
    Failure failure = Failure::kNone;
    // With kObject, this says what is wrong with the object.
    std::string message = {};
  };
  struct Listener {
    // The partition's fetches should look again.
    std::function<void(LogId)> has_news;
    std::function<void(const std::string& message)> bucket_fails;
  };

  Downloads(ShardContext& shard, Listener listener);

  // For a reader that needs the part now. It begins the download if there is room.
  Found need(const Part& part);
  // For a reader that will need it soon. It takes only spare room. The result is null until the part is there.
  std::shared_ptr<const Content> expect(const Part& part);
  // A reader has passed the part, so it may give way to others.
  void passed(const Part& part);
  // Runs the task once, when a download of the partition has ended, or after a second.
  void await(LogId log_id, env::Task task);

  // The offsets of this range cannot be read, which raises a finding. `why` is a clause.
  void note_missing(LogId log_id, Offset from, Offset end, const std::string& why);
  // The finding ends if its offsets were deleted, or if the first of them has been read.
  void note_start(LogId log_id, Offset start);
  void note_read(LogId log_id, Offset from, Offset end);

  // The records of an object whose name has no time were read up to `next`.
  struct Dating {
    Offset next;
    std::int64_t newest_ms = -1;
  };
  // It lasts until note_start() passes the object.
  Dating& dating_of(LogId log_id, const ObjectName& name);

  std::size_t bytes() const { return bytes_; }
  void stop() { lifetime_.end(); }

 private:
  // The last number is the piece's place in the object, or the largest number for the index.
  using Key = std::tuple<LogId, Offset, ObjectId, std::uint64_t>;
  struct Slot {
    Found found;
    std::size_t bytes = 0;
    std::int64_t begun_us = 0;
    std::int64_t used_us = 0;
    bool is_loading = true;
    bool is_passed = false;
    std::list<Key>::iterator place;
  };
  using Slots = std::map<Key, Slot>;

  static Key key_of(const Part& part);
  Slot* find(const Key& key);
  bool make_room(std::size_t bytes_max);
  void begin(const Part& part);
  void arrived(const Key& key, const partition::ObjectRow& row, const std::optional<ObjectPiece>& piece,
               const std::string& name, Result<Slice, env::ObjectError> bytes);
  Slots::iterator drop(Slots::iterator slot);
  void tell(LogId log_id);
  void upkeep();

  ShardContext& shard_;
  const Listener listener_;
  const std::size_t bytes_max_;

  Slots slots_;
  // Invariant: it has the key of each slot, and the one that was used last is at the back.
  std::list<Key> by_use_;
  // The partitions whose readers wait, with their tasks. The requests under way bound them.
  std::map<LogId, std::vector<env::Task>> waiters_;
  // The first unreadable offset that was met in each partition, and the end of its object.
  std::map<LogId, std::pair<Offset, Offset>> missing_;
  // The offset is the end of the object. The rows of the partitions that the shard leads bound them.
  std::map<std::tuple<LogId, Offset, ObjectId>, Dating> datings_;
  // A download has ended at this time, or the first of the running ones has begun.
  std::int64_t progress_us_ = 0;
  bool is_short_of_room_ = false;

  // Invariant: they are the sums over the slots. The bytes pass their bound by at most one part.
  std::size_t bytes_ = 0;
  std::size_t loading_ = 0;

  Timer upkeep_;
  Lifetime lifetime_;
};

// This broker has the cluster's bucket, or the cluster has named none.
bool may_read_bucket(const ShardContext& shard);

}  // namespace kontiki::broker
