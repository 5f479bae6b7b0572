// WaitingRecords: the waiting records of a partition, in the order of due time and arrival. A value; part of Moves.
// The records stand in sorted chunks, since a node of std::set takes 64 bytes for a record of 24.
#pragma once

#include "partition/move_commands.h"

#include <cstddef>
#include <ranges>
#include <vector>

namespace kontiki::partition {

class WaitingRecords {
 public:
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // front() and back() need a record.
  const WaitingRecord& front() const { return chunks_.front().front(); }
  const WaitingRecord& back() const { return chunks_.back().back(); }
  auto all() const { return std::views::join(chunks_); }
  // The first `count` records that follow `record`, which need not wait itself.
  std::vector<WaitingRecord> after(const WaitingRecord& record, std::size_t count) const;
  bool contains(const WaitingRecord& record) const;
  std::size_t memory_bytes() const;

  // insert() and erase() return false if they change nothing.
  bool insert(const WaitingRecord& record);
  bool erase(const WaitingRecord& record);

  friend bool operator==(const WaitingRecords& a, const WaitingRecords& b);

 private:
  using Chunk = std::vector<WaitingRecord>;
  // The first chunk that ends at or behind the record, or else the last one. There must be a chunk.
  std::size_t chunk_of(const WaitingRecord& record) const;
  void join_if_small(std::size_t first);

  std::vector<Chunk> chunks_;  // Invariant: none is empty.
  std::size_t size_ = 0;
};

}  // namespace kontiki::partition
