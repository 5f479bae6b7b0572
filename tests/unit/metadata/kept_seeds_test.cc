// Once the seeds are kept, a slot names one broker for good, and a folder that has left stays out.
#include "base/prng.h"
#include "metadata/cluster.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace kontiki::metadata {
namespace {

class KeptSeeds : public testing::Test {
 protected:
  Error apply(CommandBody body) {
    Entry entry;
    entry.header.index = cluster_.applied() + 1;
    entry.header.kind = EntryKind::kCommand;
    entry.payload = encode({Uuid::random(prng_), std::move(body)});
    const Error error = cluster_.apply(entry).outcome.error;
    Cluster restored;
    EXPECT_TRUE(restored.restore(cluster_.snapshot().bytes()).has_value());
    EXPECT_TRUE(restored == cluster_);
    return error;
  }
  Node broker(std::int32_t id, const std::string& host, std::int32_t slot = kNoSlot) {
    return {NodeId(id), Uuid::random(prng_), host, 9092, host + ":9093", slot, ""};
  }
  std::int32_t slot_of(std::int32_t id) const { return cluster_.node(NodeId(id))->seed_slot; }
  void keep() {
    ASSERT_EQ(apply(RaiseLevel{kLevelOfKeptSeeds}), Error::kNone);
    ASSERT_EQ(apply(KeepSeeds{{"a:9093", "b:9093", "c:9093"}}), Error::kNone);
  }

  Prng prng_{1};
  Cluster cluster_;
};

TEST_F(KeptSeeds, NeedTheirLevelAndASortedListAndNeverChange) {
  EXPECT_EQ(apply(KeepSeeds{{"a:9093"}}), Error::kInvalidRequest);
  ASSERT_EQ(apply(RaiseLevel{kLevelOfKeptSeeds}), Error::kNone);
  for (const KeepSeeds& wrong :
       {KeepSeeds{{}}, KeepSeeds{{"b:1", "a:1"}}, KeepSeeds{{"a:1,b:1"}}, KeepSeeds{{"a"}}})
    EXPECT_EQ(apply(wrong), Error::kInvalidRequest);
  EXPECT_EQ(apply(KeepSeeds{{"a:9093"}}), Error::kNone);
  EXPECT_EQ(apply(KeepSeeds{{"b:9093"}}), Error::kInvalidRequest);
}

TEST_F(KeptSeeds, GoByAddressAndGiveNoSlotToABrokerThatJoined) {
  ASSERT_EQ(apply(RegisterNode{broker(1, "b", 0)}), Error::kNone);
  ASSERT_EQ(apply(RegisterNode{broker(2, "replaced", 1)}), Error::kNone);
  ASSERT_EQ(apply(RegisterNode{broker(3, "c")}), Error::kNone);
  keep();
  EXPECT_EQ(slot_of(1), 1);
  EXPECT_EQ(slot_of(2), kNoSlot);
  EXPECT_EQ(slot_of(3), kNoSlot) << "its folder has none of the slot's votes";
  ASSERT_EQ(apply(RegisterNode{broker(4, "a")}), Error::kNone);
  EXPECT_EQ(slot_of(4), 0);
}

TEST_F(KeptSeeds, ARemovedSlotNeverReturns) {
  keep();
  const Node first = broker(1, "a", 0);
  ASSERT_EQ(apply(RegisterNode{first}), Error::kNone);
  ASSERT_EQ(apply(RemoveNode{NodeId(1)}), Error::kNone);
  EXPECT_EQ(cluster_.founders(), 2u);
  EXPECT_EQ(apply(RegisterNode{first}), Error::kFolderRetired);
  ASSERT_EQ(apply(RegisterNode{broker(1, "a", 0)}), Error::kNone);
  EXPECT_EQ(slot_of(1), kNoSlot);
}

TEST_F(KeptSeeds, ANewFolderRetiresTheOldOneAndKeepsTheSlot) {
  keep();
  const Node first = broker(1, "b", 1);
  ASSERT_EQ(apply(RegisterNode{first}), Error::kNone);
  ASSERT_EQ(apply(RegisterNode{broker(1, "x")}), Error::kNone);
  EXPECT_EQ(slot_of(1), 1);
  EXPECT_EQ(apply(RegisterNode{first}), Error::kFolderRetired);
}

}  // namespace
}  // namespace kontiki::metadata
