// The checks of invariants notice a state that is wrong.

#include "share/index/job_index.h"

#include <gmock/gmock.h>

namespace kontiki::share {
namespace {

TEST(ShareInvariants, NoticeAnIndexThatMissedAChange) {
  Window window;
  JobIndex index(Offset(0));
  index.add_plain(window, Offset(9));
  EXPECT_EQ(index.broken_invariant(window), "");
  window.put({Offset(3), Offset(3), State::kAcquired, 1}, {"member", 1000});
  EXPECT_THAT(index.broken_invariant(window), testing::StartsWith("offset 3 "));
}

TEST(ShareInvariants, NoticeAParkedJobWithoutARow) {
  Window window;
  window.park({Index(5), Wait::kReady, {Row{.offset = Offset(2)}}});
  EXPECT_EQ(window.broken_invariant(), "");
  PageEdit without_rows{};
  without_rows.page = Index(5);
  window.edit(without_rows);
  EXPECT_EQ(window.broken_invariant(), "a parked job has no live row");
}

}  // namespace
}  // namespace kontiki::share
