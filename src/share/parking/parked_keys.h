// ParkedKeys: for each key of an ordered group, the pages that have rows of it, and its first rank in each. That takes 16
// bytes for a pair of a key and a page. Only the leader has it, and makes it from the pages. Pure; part of Pager.
// With priorities, each "key" here is the name of a key queue: see key_queue_of().
#pragma once

#include "share/parking/page.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace kontiki::share {

class ParkedKeys {
 public:
  // The first parked job of a key.
  struct Front {
    Rank rank;
    Index page;
    Wait wait = Wait::kReady;
  };
  std::optional<Front> front(KeyHash key) const;

  // At most kPagesMax pages are open. The others need an open page, and close() one without keys.
  void open(Index page, Wait wait);
  void add(KeyHash key, Index page, Rank first);                    // the pair is new
  void change(KeyHash key, Index page, std::optional<Rank> first);  // none: the page has no such row any more
  void close(Index page);

  // The keys whose first parked job waits for its key, a few at a time. `from` begins at 0. None: there are no more.
  std::optional<std::vector<KeyHash>> next_behind(std::uint32_t& from) const;

  // Rows may lack their keys if the group was not ordered at their time. `rows` are all live ones of the page.
  void note_unknown(Index page, Wait wait, std::span<const Row> rows);
  std::pair<Offset, Index> first_unknown() const;  // such a job and its page; kOffsetMax: none

 private:
  struct Pair {
    std::uint64_t place_and_slot = 0;  // no log reaches 2^48 offsets
    std::uint32_t turn = 0;
    std::uint32_t hash = 0;  // without the bits that choose the bucket

    static Pair of(KeyHash key, std::uint16_t slot, Rank rank);
    Rank rank() const { return {Offset(static_cast<std::int64_t>(place_and_slot >> 16)), turn}; }
    std::uint16_t slot() const { return static_cast<std::uint16_t>(place_and_slot); }
  };
  struct Slot {
    Index page;
    Wait wait = Wait::kReady;
  };

  std::map<std::uint32_t, std::vector<Pair>> buckets_;  // By the bits from 32 on. Invariant: none is empty.
  std::map<Index, std::uint16_t> slot_of_;
  std::vector<Slot> slots_;
  std::vector<std::uint16_t> free_slots_;
  std::map<Index, Offset> unknown_from_;
  std::set<std::pair<Offset, Index>> unknown_;  // Derived.
};

}  // namespace kontiki::share
