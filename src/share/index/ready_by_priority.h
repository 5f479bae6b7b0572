// ReadyByPriority: the ready jobs in the memory of a group with priorities, by priority. Pure; part of JobIndex.
// See docs/design/queues.md.
#pragma once

#include "model/priority.h"
#include "share/offset_set.h"

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::share {

// A place in the order in which ready jobs go.
struct PriorityPlace {
  Priority priority = Priority::kNormal;
  Offset offset{0};
  friend auto operator<=>(const PriorityPlace&, const PriorityPlace&) = default;
};

class ReadyByPriority {
 public:
  void insert(PriorityPlace job, bool is_fresh);
  void erase(PriorityPlace job);

  // As in JobIndex.
  const OffsetSet& fresh(Priority priority) const { return fresh_.at(priority_number(priority)); }
  const OffsetSet& again(Priority priority) const { return again_.at(priority_number(priority)); }
  std::int64_t count(Priority priority) const { return fresh(priority).count() + again(priority).count(); }

  std::optional<PriorityPlace> first(Offset from,
                                     Offset end) const;  // among the offsets from `from` to before `end`
  bool has_before(PriorityPlace place, std::int64_t jobs) const;  // so many at least

  // Up to `wanted` of the last jobs of one priority, which are best parked. They are not among the first `kept` of all.
  struct Surplus {
    Priority priority = Priority::kNormal;
    std::int64_t jobs = 0;
  };
  Surplus surplus(std::int64_t wanted, std::int64_t kept) const;
  std::vector<Offset> offsets_in(Surplus last) const;

 private:
  // Invariant: no offset is in two sets.
  std::array<OffsetSet, kPriorities.size()> fresh_;
  std::array<OffsetSet, kPriorities.size()> again_;
};

}  // namespace kontiki::share
