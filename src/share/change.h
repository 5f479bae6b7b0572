// Change: what one request, or one moment, changes of a share group in a partition. A command of the
// partition's log: a decision, not a request. The leader has checked it against everything before it, so
// applying one refuses nothing, and replicas of different versions apply it alike.
//
// Encoding, little-endian: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "share/window.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::share {

struct Change {
  enum class Kind : std::uint8_t {  // never renumber
    kParts = 1,                     // nothing else; ignored if the group has no window here
    kBegin = 2,   // the group begins at `start`, and what it had before is forgotten; then the parts
    kForget = 3,  // the group has no window here any more
  };
  std::string group;
  Kind kind = Kind::kParts;
  Offset start;             // kBegin only
  Lock lock;                // of the parts that are acquired; otherwise empty, or a signature_of()
  std::vector<Part> parts;  // in this order: what is released may be acquired again

  struct Ranked {
    Offset offset;
    Rank rank;
    friend bool operator==(const Ranked&, const Ranked&) = default;
  };
  std::int64_t decided_ms = 0;        // since 1970; the locks and back-offs of the parts count from then
  std::optional<PageEdit> edit = {};  // before the parts, which bring the jobs of its rows back
  std::vector<Ranked> ranks = {};     // after the parts
  std::optional<NewPage> page = {};   // its jobs are parked
  std::optional<PlainRun> plain = {};
  std::vector<SpentUntil> spent = {};  // by its acquisitions

  bool is_empty() const {
    return kind == Kind::kParts && parts.empty() && !edit && ranks.empty() && !page && !plain;
  }
  friend bool operator==(const Change&, const Change&) = default;
};

void write(ByteWriter& out, const std::vector<Part>& parts);
bool read(ByteReader& in, std::vector<Part>& parts);
// Both leave out the lock's stated taker. The command that has one adds it.
void write(ByteWriter& out, const Change& change);
bool read(ByteReader& in, Change& change);  // false on bytes that write() does not make

}  // namespace kontiki::share
