// The level of a page in a snapshot.
#include "replica.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

TEST(PageLevel, SurvivesASnapshotAndOnlyNormalHasAnOldVersion) {
  for (const Priority level : kPriorities) {
    Replica replica;
    replica.elect(Term(2));
    replica.produce(Batch{.count = 9});
    share::Change change{"g", share::Change::Kind::kBegin, Offset(0), {}, {}};
    change.page = share::NewPage{Index(0), share::Wait::kReady, {share::Row{Offset(3)}}, level};
    replica.propose(change);
    replica.commit();
    const Slice saved = replica.partition.snapshot();
    EXPECT_EQ(saved.text()[4], level == Priority::kNormal ? 7 : 13);
    Partition restored;
    ASSERT_TRUE(restored.restore(saved.bytes()).has_value());
    const auto& pages = restored.share_groups().find("g")->parked().pages();
    ASSERT_EQ(pages.size(), 1u);
    EXPECT_EQ(pages.begin()->second.priority, level);
  }
}

}  // namespace
}  // namespace kontiki::partition
