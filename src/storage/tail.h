// Tail: the entries of one log that are not in a segment yet, in memory, in index order. Part of a Log.
// An empty tail owns next to no memory. Bounded by the WAL: each entry has its newest record in a WAL file,
// and those are bounded, as long as producers wait while Replica::is_disk_behind().
#pragma once

#include "base/long_queue.h"
#include "model/entry.h"

#include <cstdint>

namespace kontiki::storage {

struct TailEntry {
  Entry entry;
  std::uint64_t file = 0;  // WAL file of its newest record
};

class Tail {
 public:
  bool empty() const { return items_.empty(); }
  std::size_t size() const { return items_.size(); }
  Index first() const { return items_.front().entry.header.index; }
  Index last() const { return items_.back().entry.header.index; }
  const Entry& back() const { return items_.back().entry; }
  bool has(Index index) const { return !empty() && index >= first() && index <= last(); }
  TailEntry& at(Index index) {
    return items_[static_cast<std::size_t>(index.value - first().value)];  // the queue checks the bounds
  }
  const TailEntry& at(Index index) const { return const_cast<Tail*>(this)->at(index); }
  std::uint64_t bytes() const { return bytes_; }                  // of payloads
  std::uint64_t command_bytes() const { return command_bytes_; }  // of those

  // Returns the last entry, up to `up_to`, that has no record from `offset` on. It may be the one before the tail.
  Index last_below(Index up_to, Offset offset) const {
    Index low = first();
    for (Index high = up_to + 1; low < high;) {
      const Index middle = low + (high - low) / 2;
      if (at(middle).entry.header.next_offset() > offset) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low - 1;
  }

  void push(TailEntry&& item) {
    CHECK(empty() || item.entry.header.index == last() + 1);
    bytes_ += item.entry.payload.size();
    if (item.entry.header.kind == EntryKind::kCommand) command_bytes_ += item.entry.payload.size();
    items_.push_back(std::move(item));
  }
  // Drops `from` and everything after it.
  void cut(Index from) {
    while (!empty() && last() >= from) {
      uncount(items_.back().entry);
      items_.pop_back();
    }
  }
  // Drops everything up to `to`.
  void drop_to(Index to) {
    while (!empty() && first() <= to) {
      uncount(items_.front().entry);
      items_.pop_front();
    }
  }

 private:
  void uncount(const Entry& entry) {
    bytes_ -= entry.payload.size();
    if (entry.header.kind == EntryKind::kCommand) command_bytes_ -= entry.payload.size();
  }

  LongQueue<TailEntry> items_;
  std::uint64_t bytes_ = 0;
  std::uint64_t command_bytes_ = 0;
};

}  // namespace kontiki::storage
