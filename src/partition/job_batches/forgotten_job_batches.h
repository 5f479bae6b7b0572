// ForgottenJobBatches: the names of the batches that a queue has forgotten for room, before any follower has come. A later
// batch of such a name lacks members. A plain value; part of JobBatches. See docs/design/jobs.md.
#pragma once

#include "base/bytes_io.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace kontiki::partition {

class ForgottenJobBatches {
 public:
  // The oldest name makes room for a further one. Applying a command depends on this number, so it never changes.
  static constexpr std::size_t kNamesMax = 100'000;

  std::size_t size() const { return ends_.size(); }
  bool contains(std::string_view name) const;
  bool has_end_until(std::int64_t ms) const { return !by_end_.empty() && by_end_.begin()->first <= ms; }

  void add(std::string_view name, std::int64_t ended_ms);
  void erase(std::string_view name);
  void erase_until(std::int64_t ms);

  void write(ByteWriter& out) const;
  // Returns false, and leaves an unspecified value, for bytes that write() does not make.
  bool read(ByteReader& in);
  friend bool operator==(const ForgottenJobBatches&, const ForgottenJobBatches&) = default;

 private:
  void erase_oldest();

  // The key is the hash of a name, and the value is the time at which its batch has ended.
  std::map<std::uint64_t, std::int64_t> ends_;
  // Invariant: it has the pairs of ends_, swapped.
  std::set<std::pair<std::int64_t, std::uint64_t>> by_end_;
};

}  // namespace kontiki::partition
