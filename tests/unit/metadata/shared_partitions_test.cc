// The copies of a Cluster apply what one of them has prepared, and share the lists of partitions.

#include "builder.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class SharedPartitionsTest : public testing::Test {
 protected:
  SharedPartitionsTest() {
    for (const std::int32_t id : {1, 2}) apply_to_both(RegisterNode{node_of(id)});
    apply_to_both(CreateTopic{"a", uuid(1), {}, {nodes({1}), nodes({2})}});
  }

  PreparedEntry prepare(const CommandBody& body) const {
    Entry entry;
    entry.header.index = first.applied() + 1;
    entry.header.kind = EntryKind::kCommand;
    entry.payload = encode({{}, body});
    return first.prepare(entry);
  }
  void apply_to_both(const CommandBody& body) {
    const PreparedEntry entry = prepare(body);
    for (Cluster* copy : {&first, &second}) EXPECT_EQ(copy->apply(entry).outcome.error, Error::kNone);
    EXPECT_EQ(first, second);
    Cluster restored;
    EXPECT_TRUE(restored.restore(first.snapshot().bytes()));
    EXPECT_EQ(restored, first);
  }
  // Each log from 1 on, as "topic-partition" or "none".
  std::string places() const {
    std::string all;
    for (LogId id(1); id <= first.next_log_id(); ++id) {
      const auto ref = second.partition(id);
      all += ref ? ref->topic->name + "-" + std::to_string(ref->partition) + " " : "none ";
    }
    return all;
  }

  Cluster first, second;
};

TEST_F(SharedPartitionsTest, APartitionIsInMemoryOnceAlsoAfterASnapshot) {
  apply_to_both(CreatePartitions{uuid(1), 2, {nodes({1})}});
  for (const std::int32_t partition : {0, 2})
    EXPECT_EQ(first.partition("a", partition), second.partition("a", partition));
  ASSERT_TRUE(first.restore(first.snapshot().bytes()));
  second = first;
  EXPECT_EQ(first.partition("a", 2), second.partition("a", 2));
}

TEST_F(SharedPartitionsTest, AReassignmentDoesNotReachACopyThatIsBehind) {
  const PreparedEntry entry = prepare(ReassignPartition{uuid(1), 0, nodes({2})});
  first.apply(entry);
  EXPECT_EQ(first.partition("a", 0)->target(), nodes({2}));
  EXPECT_EQ(second.partition("a", 0)->target(), nodes({1}));
  second.apply(entry);
  apply_to_both(CreatePartitions{uuid(1), 2, {nodes({1})}});
  EXPECT_EQ(second.partition("a", 0)->target(), nodes({2}));
  EXPECT_EQ(second.reassigning(), std::set{LogId(1)});
}

TEST_F(SharedPartitionsTest, EachLogLeadsToItsPartitionWhileTopicsGrowAndGo) {
  apply_to_both(CreatePartitions{uuid(1), 2, {nodes({1})}});
  apply_to_both(CreateTopic{"b", uuid(2), {}, {nodes({1})}});
  apply_to_both(CreatePartitions{uuid(1), 3, {nodes({1}), nodes({2})}});
  apply_to_both(CreatePartitions{uuid(2), 1, {nodes({1})}});
  EXPECT_EQ(places(), "a-0 a-1 a-2 b-0 a-3 a-4 b-1 none ");
  EXPECT_EQ(second.partition_count(), 7u);
  EXPECT_FALSE(second.partition(kMetadataLog));
  apply_to_both(DeleteTopic{uuid(1)});
  apply_to_both(CreateTopic{"a", uuid(3), {}, {nodes({1})}});
  EXPECT_EQ(places(), "none none none b-0 none none b-1 a-0 none ");
  EXPECT_EQ(second.partition_count(), 3u);
}

}  // namespace
}  // namespace kontiki::metadata
