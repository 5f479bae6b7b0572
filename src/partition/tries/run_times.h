// RunTimes: the only try of each job that was accepted at once. Most jobs end so, and this list costs them about ten bytes
// for each verdict. A value, part of a TryLog.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "model/job_history.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::partition {

class RunTimes {
 public:
  // Beyond this size, the oldest are forgotten. Each snapshot copies them.
  static constexpr std::size_t kBytesMax = 8u << 20;

  // The jobs share the try. They have finished at `at_ms`, or before.
  void add(Offset first, Offset last, const JobTry& accepted, std::int64_t at_ms);
  // Reads the list at most once, from its newest end.
  std::map<Offset, JobTry> find(std::set<Offset> jobs) const;

  std::size_t bytes() const { return bytes_; }
  void shrink_to(std::size_t bytes);
  // Forgets whole chunks whose jobs all lie below `start`, or have all finished before `ms`.
  void expire(Offset start, std::int64_t ms);

  void write(ByteWriter& out) const;
  // Returns false, and leaves any value, for bytes that write() does not make.
  bool read(ByteReader& in);

 private:
  struct Fields;
  struct Chunk {
    // The rows count from these two.
    Offset base;
    std::int64_t base_ms = 0;
    Offset lowest;
    Offset highest;
    std::int64_t newest_ms = 0;
    std::string rows = {};
    // Each name has a byte with its size before it.
    std::string workers = {};

    std::size_t bytes() const;
  };
  std::size_t place_of_worker(const std::string& worker);

  // The oldest chunk comes first.
  std::list<Chunk> chunks_;
  // Invariant: this is the sum of the chunks.
  std::size_t bytes_ = 0;
  // By the hash of a name, this guesses where the newest chunk has it.
  std::vector<std::uint16_t> worker_places_;
};

}  // namespace kontiki::partition
