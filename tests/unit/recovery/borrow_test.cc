// A keeper takes only those entries of another copy that are proven to be its lost ones.
#include "recovery/borrow.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <vector>

namespace kontiki::recovery {
namespace {

using Numbers = std::vector<std::uint64_t>;

// One term for each index from 1 on; 0: that entry is lost.
LogSource log_of_terms(const Numbers& terms) {
  LogSource source;
  for (std::size_t i = 0; i < terms.size(); ++i)
    if (terms[i] != 0)
      source.entries.push_back({{.index = Index(i + 1),
                                 .term = Term(terms[i]),
                                 .base_offset = Offset(0),
                                 .kind = EntryKind::kCommand},
                                Slice::copy_of(as_bytes("command"))});
  return source;
}

// The keeper has lost the entries 2 to 4.
Numbers borrowed_indexes(const Numbers& own, const Numbers& lent, const Numbers& remains = {},
                         std::size_t room = kBorrowedBytesMax) {
  const LogSource keeper = log_of_terms(own);
  const std::vector<Lost> holes = {{Index(2), Index(4), Offset(0), Offset(0)}};
  std::map<Index, Entry> behind;
  for (const Entry& entry : log_of_terms(remains).entries) behind.emplace(entry.header.index, entry);
  auto borrower = Borrower::open(keeper, holes, Index(0), room);
  EXPECT_TRUE(borrower->take_from(log_of_terms(lent), behind));
  Numbers indexes;
  for (const Entry& entry : borrower->entries()) indexes.push_back(entry.header.index.value);
  return indexes;
}

TEST(Borrowing, ACommonTermProvesAllEntriesBeforeIt) {
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 3}, {1, 1, 2, 3, 3}), (Numbers{2, 3, 4}));
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 3}, {1, 2, 3}), (Numbers{2, 3}));
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 1}, {1, 1, 0, 1, 1}), (Numbers{2, 4}));
}

TEST(Borrowing, EntriesThatALeaderMayHaveReplacedStayOut) {
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 3}, {1, 1, 1, 1, 1}), Numbers{});
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 1}, {1, 1, 2, 2, 2}), Numbers{2});
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 3}, {1}, {0, 1, 2, 3}), Numbers{4});
}

TEST(Borrowing, StopsAtItsBound) {
  EXPECT_EQ(borrowed_indexes({1, 0, 0, 0, 1}, {1, 1, 1, 1}, {}, sizeof(Entry) + 7), Numbers{2});
}

TEST(Borrowing, ACaseKeepsItsEntries) {
  Case the_case;
  the_case.filled[LogId(3)] = {.keeper = NodeId(2), .copy = {}, .entries = log_of_terms({1, 0, 2}).entries};
  EXPECT_EQ(decode_case(encode(the_case).bytes()), the_case);
}

}  // namespace
}  // namespace kontiki::recovery
