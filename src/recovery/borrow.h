// Borrowing: the holes of a chosen copy are filled with entries of other survivors, where Raft proves that they are the
// lost ones. Reads, and changes nothing. Blocking.
#pragma once

#include "recovery/folder.h"
#include "recovery/plan.h"

#include <cstddef>
#include <map>
#include <vector>

namespace kontiki::recovery {

// A case holds its borrowed entries in memory.
inline constexpr std::size_t kBorrowedBytesMax = std::size_t{256} << 20;

class Borrower {
 public:
  // The keeper may have compacted up to `compacted`. `room` are the bytes that may still be borrowed. The arguments must
  // outlive it.
  static Outcome<Borrower> open(const LogSource& keeper, const std::vector<Lost>& holes, Index compacted,
                                std::size_t& room);
  // `remains`: the entries that the lender has kept behind its own holes.
  Outcome<void> take_from(const LogSource& lender, const std::map<Index, Entry>& remains);
  std::vector<Entry> entries() const;

 private:
  using TermEnds = std::map<Term, Index>;  // the last known entry of each term
  Borrower(const LogSource& keeper, const std::vector<Lost>& holes, std::size_t& room)
      : keeper_(keeper), holes_(holes), room_(room) {}
  static Outcome<TermEnds> term_ends_of(const LogSource& source);
  void take(const Entry& entry);

  const LogSource& keeper_;
  const std::vector<Lost>& holes_;
  std::size_t& room_;
  TermEnds ends_;
  Index compacted_;
  std::map<Index, Entry> taken_;
};

// `folders` are those of all of the case's reports. Adds what it finds to `the_case.filled`, and returns the plan.
Outcome<Plan> plan_with_borrowing(std::vector<Folder> folders, Case& the_case);

// Up to this entry, the log may have lost the deletion of a key.
Index compacted_end_of(const LogSource& source, const metadata::Topic& topic);

}  // namespace kontiki::recovery
