// A page is a command in the partition's log with rows for jobs that leave the memory. The state keeps a summary of it.
// Values. Design: docs/design/queues.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/priority.h"
#include "share/extremes.h"
#include "share/offset_set.h"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string_view>
#include <vector>

namespace kontiki::share {

inline constexpr std::size_t kPageRowsMax = 4096;
inline constexpr std::size_t kPagesMax = 65'536;  // of a group in a partition

// Why a job is not with a worker. All rows of a page have the same reason.
enum class Wait : std::uint8_t {  // never renumber
  kReady = 0,                     // it waits only for a worker
  kBackOff = 1,
  kDelay = 2,      // it keeps its place among the jobs of its key
  kLongDelay = 3,  // it has a key, and gets its place when it is due
  kKey = 4,        // it stands behind an earlier job of its key, or behind its key's limit
};
inline constexpr std::size_t kWaits = 5;
inline bool is_timed(Wait wait) {
  return wait != Wait::kReady && wait != Wait::kKey;
}

// The place of a job among those of its key. It is the job's offset. After a long delay it lies just before the offset
// that was the log's end then, and `turn` orders the jobs that have got the same one.
struct Rank {
  static constexpr std::uint32_t kOwnOffset = std::numeric_limits<std::uint32_t>::max();
  Offset place{0};
  std::uint32_t turn = kOwnOffset;

  bool is_given() const { return turn != kOwnOffset; }
  friend auto operator<=>(const Rank&, const Rank&) = default;
};

// 48 bits of a hash that is the same on every broker, and above kKeyless. Keys with the same one only delay each other.
using KeyHash = std::uint64_t;
inline constexpr KeyHash kKeyless = 1;  // in a fair group, the jobs without a key share this one
KeyHash hash_of_key(std::string_view key, std::uint64_t seed);
std::uint32_t hash_of_id(std::string_view id);  // never 0

// A key queue's name is the key's hash, with the priority in the bits above. The normal priority adds no bits.
inline constexpr int kKeyHashBits = 48;
constexpr KeyHash key_queue_of(KeyHash key, Priority priority) {
  return key | KeyHash{priority_number(priority) ^ priority_number(Priority::kNormal)} << kKeyHashBits;
}
constexpr KeyHash key_of_key_queue(KeyHash key_queue) {
  return key_queue & ((KeyHash{1} << kKeyHashBits) - 1);
}
constexpr Priority priority_of_key_queue(KeyHash key_queue) {
  return static_cast<Priority>((key_queue >> kKeyHashBits) ^ priority_number(Priority::kNormal));
}

// In place of an id: an ordered group has read the job, and found no key.
inline constexpr std::uint32_t kKnownWithoutKey = 1;

// Times are from 0 to kTimeMaxMs, in ms since 1970.
struct Row {
  Offset offset;
  std::int16_t deliveries = 0;
  std::int64_t due_ms = 0;
  std::int64_t left_ms =
      0;  // of its wait at most, when the page was written. This holds whatever the clocks say
  std::int64_t expires_ms = kNoDeadline;
  KeyHash key = 0;  // 0: none, or the leader did not need it
  Rank rank = {};
  std::uint32_t id = 0;  // of a delayed job; 0: none
  friend bool operator==(const Row&, const Row&) = default;
};
// The jobs of these pages may have had no entry in the index, so their keys may be unknown.
inline bool may_lack_keys(Wait wait) {
  return wait == Wait::kReady || wait == Wait::kBackOff;
}
inline bool lacks_key(const Row& row, Wait wait) {
  return may_lack_keys(wait) && row.key == 0 && row.id != kKnownWithoutKey;
}

// Of the live rows of a page. It tells the leader when to read the page.
struct PageSummary {
  std::uint16_t rows = 0;
  Offset lowest{0};
  Offset highest{0};
  std::int64_t first_due_ms = 0;
  Offset first_due{0};  // the lowest offset with that time
  std::int64_t last_due_ms = 0;
  std::int64_t least_left_ms = 0;
  std::int64_t most_left_ms = 0;
  std::int64_t first_expiry_ms = kNoDeadline;
  // The key with the most rows, and the first of them. 0: no row has a key.
  KeyHash main_key = 0;
  std::uint16_t main_rows = 0;
  Offset main_offset{0};
  Rank main_rank = {};
  bool has_other_keys = false;
  friend bool operator==(const PageSummary&, const PageSummary&) = default;
};
PageSummary summary_of(std::span<const Row> rows);  // in the order of a page

struct NewPage {
  Index index;  // of its entry in the log; not encoded
  Wait wait = Wait::kReady;
  std::vector<Row> rows = {};             // by key, then by rank
  Priority priority = Priority::kNormal;  // of all rows
  friend bool operator==(const NewPage&, const NewPage&) = default;
};
std::vector<OffsetSet::Run> offsets_of(std::span<const Row> rows);  // rising

// These rows are not live any more.
struct PageEdit {
  Index page;
  std::vector<std::uint16_t> rows = {};  // rising
  PageSummary summary = {};              // of the others
  friend bool operator==(const PageEdit&, const PageEdit&) = default;
};

// Each read() is false on bytes that its write() does not make.
void write(ByteWriter& out, const Rank& rank);
bool read(ByteReader& in, Rank& rank);
bool read(ByteReader& in, Offset& offset);
std::int64_t read_time(ByteReader& in);                            // the nearest one from 0 to kTimeMaxMs
void write_reason(ByteWriter& out, Wait wait, Priority priority);  // of a page
bool read_reason(ByteReader& in, Wait& wait, Priority& priority);
void write(ByteWriter& out, const PageSummary& summary);
bool read(ByteReader& in, PageSummary& summary);
void write(ByteWriter& out, const NewPage& page);
bool read(ByteReader& in, NewPage& page);
void write(ByteWriter& out, const PageEdit& edit);
bool read(ByteReader& in, PageEdit& edit);

}  // namespace kontiki::share
