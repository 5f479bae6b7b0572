// A restore or a mirror gives another rank to a job that already stands in the order of its key.

#include "share/index/job_index.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

TEST(ReplacedRank, MovesTheJobInTheOrderOfItsKey) {
  Window window;
  JobIndex index(Offset(0));
  for (const int offset : {0, 1, 2}) index.add(window, Offset(offset), {.key = "k"});
  ASSERT_EQ(index.first_ready(Offset(0)), Offset(0));

  Change change;
  change.ranks = {{Offset(0), {Offset(2), 0}}};
  window.set_rank(Offset(0), change.ranks.front().rank);
  index.apply(window, change);

  EXPECT_EQ(index.first_ready(Offset(0)), Offset(1));
  EXPECT_EQ(index.ready(), 1);
  EXPECT_EQ(index.broken_invariant(window), "");
}

}  // namespace
}  // namespace kontiki::share
