// HeldTally: adds up what a filter leaves of a segment. It tells whether a rewrite is worth it, and how many records
// may be finished before it could be. A value.
#pragma once

#include "storage/held/held_types.h"

#include <array>
#include <cstdint>

namespace kontiki::storage {

class HeldTally {
 public:
  void add(const RecordFilter::Left& left);
  std::uint64_t live_bytes() const { return stored_bytes_; }  // that a copy takes
  // A file of this size has too few live records, and a copy would be clearly smaller.
  bool is_wasteful(std::uint64_t file_bytes) const;
  // The file stays within twice its live records while so many of them go, whichever these are.
  std::uint64_t spare_records(std::uint64_t file_bytes) const;

 private:
  struct SizeClass {
    std::uint64_t records = 0;
    std::uint64_t bytes_max = 0;
  };
  std::uint64_t record_bytes_ = 0;
  std::uint64_t stored_bytes_ = 0;       // with the headers of their entries and batches
  std::array<SizeClass, 33> classes_{};  // by the number of bits in a record's stored size
};

}  // namespace kontiki::storage
