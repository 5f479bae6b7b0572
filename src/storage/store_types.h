// The values that go into a Store and come out of it (store.h).
#pragma once

#include "base/result.h"
#include "base/uuid.h"
#include "env/disk.h"
#include "env/executor.h"
#include "model/entry.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::storage {

struct Options {
  std::size_t wal_file_bytes = 64u << 20;       // a WAL file is closed at about this size
  std::size_t wal_bytes_max = 256u << 20;       // backlog at which the oldest file is emptied into segments
  std::size_t wal_batch_bytes_max = 16u << 20;  // a larger flush is several batches, still with one sync
  // An entry takes this much memory beside its payload until it is in a segment. It counts towards the backlog.
  std::size_t entry_memory_bytes = 256;
  // A payload of at least this size is not copied to its segment if half of its WAL file is such: the file is
  // kept. Below kept_alone_bytes_min(), a payload is kept only if its log fills much of the file.
  std::size_t kept_payload_bytes_min = 8u << 10;
  std::size_t read_cache_bytes = 0;                                         // see read_cache.h
  std::size_t segment_bytes = 1u << 30;                                     // default of logs
  std::size_t segment_bytes_max = std::numeric_limits<std::size_t>::max();  // whatever a log asks for
  std::size_t index_interval_bytes = 16u << 10;  // one sparse index entry per so many bytes of a segment
  std::uint64_t seed = 1;                        // of ids: should differ between nodes and starts
  std::size_t open_files_max = 256;         // segment descriptors kept open, least recently used closed first
  std::int64_t retention_rest_ms = 60'000;  // before that, retention takes nothing that is in the WAL only

  // The shortest time that a segment covers, whatever segment.ms says.
  std::int64_t segment_ms_min() const { return retention_rest_ms / 2; }
  std::size_t kept_alone_bytes_min() const { return 8 * kept_payload_bytes_min; }
};

enum class ErrorCode : std::uint8_t {
  kNotFound,    // the index or offset lies before the start or after the end of the log
  kDamaged,     // acknowledged data does not match its checksum or is missing
  kIo,          // the disk failed to open or read
  kNoSpace,     // an index that has to be made anew does not fit on the disk
  kFormat,      // made by a newer or unknown version
  kUnreadable,  // the device did not give the piece: it may again, or have lost it
  kNotCached,   // only the device has it, and the read was not to wait: load() the piece and read again
};
struct Piece {  // of a file
  std::string path;
  std::uint64_t at = 0;
  std::size_t bytes = 0;
  // That it begins with, if it is the payload of a large entry that is missing.
  std::size_t payload_bytes = 0;
  bool is_read_once = false;    // set by a reader, such as a follower, after which nobody will want the bytes
  bool is_for_workers = false;  // Workers of a queue wait for it.
  env::ByteRange asked{};  // kNotCached: the bytes of the read itself, without those that may be read next
  std::uint64_t generation = 0;  // kNotCached: of the PinTable
};
struct Error {
  ErrorCode code;
  std::string message;           // what, which file and byte, what to do
  std::optional<Piece> piece{};  // kUnreadable, kNotCached

  // To who starts, and has tried twice: what is there is of no use, and the other replicas have it.
  bool is_damage() const { return code == ErrorCode::kDamaged || code == ErrorCode::kUnreadable; }
  // A read that has entries returns these, and the next read gets the error.
  bool may_end_read() const { return code == ErrorCode::kNotCached || is_damage(); }
};
// Only read_from_offset() takes the last. It is kNo for a reader that passes the records once, such as an upload.
// Other readers of segments make the shard keep its new writes in the page cache.
enum class Wait : std::uint8_t { kNo, kForDevice, kNoAndOnce };

// Terms of a run of entries: (previous run's last, last] have `term`.
struct TermSpan {
  Term term;
  Index last;
  friend bool operator==(const TermSpan&, const TermSpan&) = default;
};

struct RecoveredLog {
  LogId log_id;
  HardState hard_state;
  LogStart start;
  std::vector<TermSpan> terms;              // of the entries after `start`
  Index last;                               // == start.index if the log is empty
  Offset next_offset{0};                    // log end offset
  Index committed;                          // lower bound: everything in segments is committed
  std::vector<EntryHeader> configurations;  // headers of kConfiguration entries after `start`
  std::optional<std::string> damage;  // acknowledged data is damaged: this replica must not vote or serve
  std::string loss;                   // of a log in doubt: a clause that names the offsets which it lacks
};

struct Stats {                  // of the shard
  std::uint64_t wal_bytes = 0;  // backlog in WAL files, staged included
  std::uint64_t wal_files = 0;
  std::uint64_t kept_files = 0;  // that were emptied, and stay for what segments point to in them
  std::uint64_t kept_bytes = 0;  // that they take
  std::uint64_t flushes = 0;     // fsyncs of the WAL
  std::uint64_t flushed_bytes = 0;
  std::uint64_t open_files = 0;
  std::uint64_t tail_bytes = 0;         // of the payloads that are in memory
  std::uint64_t tail_memory_bytes = 0;  // the same, with Options::entry_memory_bytes for each entry
  std::uint64_t read_cache_bytes = 0;
};

// The entries that count for the size of a log.
enum class Counted : std::uint8_t { kAll, kWithoutCommands };

struct Retention {            // of a log; < 0 = unlimited
  std::int64_t bytes = -1;    // retention.bytes
  std::int64_t time_ms = -1;  // retention.ms, against the largest timestamp of a segment or batch
  Offset below{0};            // records below were deleted: their segments go whatever their age and size
  // Records from here on stay, whatever their age and size.
  Offset keep_from{std::numeric_limits<std::int64_t>::max()};
  // Entries from here on stay in the log, or in held segments. That delays the expiry of no record.
  Index keep_entries_from{std::numeric_limits<std::uint64_t>::max()};
  // It is set if the replicas share their start. The log then loses its front only up to `below`, and its held segments
  // lose expired records only below this offset. The limits just tell what else should go: see Store::expired().
  std::optional<Offset> agreed_below = {};
  Offset finished_below{0};       // records below also expire
  std::int64_t finished_ms = -1;  // at this age
  // Towards `bytes`. While the disk is nearly full, commands count in any case, against finished records only.
  Counted counted = Counted::kAll;
  // An expired record may wait this long for the others in its file. If it is negative, only whole segments go.
  std::int64_t segment_ms = -1;
  // The records below `below` count as expired at this age, so their bytes become overdue. It deletes no other record.
  std::int64_t deleted_ms = -1;
  // A surplus over `bytes` that is in no segment yet goes from 1 MiB on, and not only once it would fill a segment.
  bool drops_small_surplus = false;

  // Tells whether records of this time have expired. They end before the offset `end`.
  bool has_expired(std::int64_t timestamp, Offset end, std::int64_t wall_ms) const {
    const auto is_older = [&](std::int64_t ms) {
      return ms >= 0 && timestamp >= 0 && wall_ms - timestamp > ms;
    };
    return end <= keep_from && (is_older(time_ms) || (end <= finished_below && is_older(finished_ms)));
  }
  Offset agreed_or_all() const {
    return agreed_below.value_or(Offset(std::numeric_limits<std::int64_t>::max()));
  }
  // The same for the record at `offset`, by deleted_ms.
  bool is_long_deleted(std::int64_t timestamp, Offset offset, std::int64_t wall_ms) const {
    return deleted_ms >= 0 && offset < below && timestamp >= 0 && wall_ms - timestamp > deleted_ms;
  }
  bool wants_anything() const {
    return bytes >= 0 || time_ms >= 0 || finished_ms >= 0 || deleted_ms >= 0 || below > Offset(0);
  }
};

// Of two limits of a Retention.
inline bool is_lower_limit(std::int64_t limit, std::int64_t before) {
  return limit >= 0 && (before < 0 || limit < before);
}

// What a compaction makes of the data of a log. Made for one compaction by whoever knows what payloads mean.
class Compaction {
 public:
  virtual ~Compaction() = default;
  // Nothing else is called before. The shard's other compactions wait meanwhile.
  virtual bool is_ready() const { return true; }
  // First the entries that were not compacted yet, in their order: what they replace shall go. False if there
  // is no room for this one now. Then the log is compacted by those before it, and the next round begins with
  // it.
  virtual bool note(const Entry& entry) = 0;
  virtual void next_round() = 0;
  // Then all entries, from the log's start on: what is left of the payload, if that is not all of it.
  // `compacted_ms`: since when nothing is left in the log of what this entry replaces, by the wall clock;
  // none if that begins now.
  virtual std::optional<Slice> reduce(const Entry& entry, std::optional<std::int64_t> compacted_ms) = 0;
  // False if something that is replaced may have been left.
  virtual bool is_thorough() const = 0;
  // The earliest `compacted_ms` of the deletions that reduce() has left. None if it has left none.
  virtual std::optional<std::int64_t> deletions_since_ms() const { return std::nullopt; }
};
using CompactionDone = std::move_only_function<void(Result<void, Error>)>;
// Which segments a compaction may take: complete ones, from the first on, as long as both hold.
struct CompactionReach {
  std::int64_t newest_ms = std::numeric_limits<std::int64_t>::max();  // no record is newer
  Offset below{std::numeric_limits<std::int64_t>::max()};             // all records stand below
  bool is_only_held = false;
};
// When the newest records of a compacted log get a complete segment.
struct SegmentAge {
  // The first of these records is so old by its timestamp, or has been here for so long.
  std::int64_t ms = 0;
  // The pause between two segments grows with their number, up to this time.
  std::int64_t pause_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t steady_ms = 0;
  std::int64_t wall_ms = 0;
};
struct CompactionShare {          // of a log, as far as it can be compacted now
  std::uint64_t clean_bytes = 0;  // were compacted before
  std::uint64_t dirty_bytes = 0;
  // This is the time of the first record that is not compacted.
  std::int64_t dirty_since_ms = -1;
  // The clean segments may have deletions that have stayed since this time.
  std::optional<std::int64_t> deletions_since_ms = {};
  // A compaction has read these segments at this time. None: not since the start, or since they came.
  std::optional<std::int64_t> read_ms = {};
};

// Where a batch of records is found; for ListOffsets.
struct TimestampOffset {
  std::int64_t timestamp = -1;  // max_timestamp of the batch found
  EntryHeader header;           // of the batch that holds the first record with timestamp >= the one asked
  Slice batch;                  // its bytes, so that the caller can find the very record
};

// How far a lookup by time has come, so that the next call goes on there.
struct SearchProgress {
  Offset from{0};                           // the batches below have been looked at
  std::optional<TimestampOffset> newest{};  // of those, if the largest timestamp is wanted
};

}  // namespace kontiki::storage
