// The cluster's bucket and the tombstones of tiered topics.
#include "metadata/cluster.h"
#include "metadata/replay_levels.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class TieringState : public testing::Test {
 protected:
  TieringState() {
    Node node;
    node.id = NodeId(1);
    node.incarnation = id_of(9);
    node.host = node.peer_address = "a";
    node.port = 1;
    EXPECT_EQ(apply(RegisterNode{node}), Error::kNone);
  }
  static Uuid id_of(std::uint8_t number) { return {{number}}; }
  Error apply(CommandBody body) {
    Entry entry;
    entry.header.kind = EntryKind::kCommand;
    entry.header.index = cluster.applied() + 1;
    entry.header.term = Term(1);
    entry.payload = encode(Command{{}, std::move(body)});
    return cluster.apply(entry).outcome.error;
  }
  Error create(const std::string& name, std::uint8_t id, const std::string& is_tiered = "true") {
    return apply(CreateTopic{name, id_of(id), {{"remote.storage.enable", is_tiered}}, {{NodeId(1)}}});
  }

  Cluster cluster;
};

TEST_F(TieringState, TheFirstBucketStaysWhileATopicOrATombstoneNeedsIt) {
  EXPECT_EQ(create("t", 1), Error::kInvalidConfig);
  ASSERT_EQ(apply(RaiseLevel{kLevelOfTiering}), Error::kNone);
  EXPECT_EQ(apply(NameBucket{"s3://a/"}), Error::kUnknownTopic);
  ASSERT_EQ(create("t", 1), Error::kNone);
  ASSERT_EQ(create("u", 2), Error::kNone);
  ASSERT_EQ(create("plain", 3, "false"), Error::kNone);
  EXPECT_EQ(apply(NameBucket{"s3://a/"}), Error::kNone);
  EXPECT_EQ(apply(NameBucket{"s3://b/"}), Error::kNotAsExpected);
  EXPECT_EQ(apply(SetTopicConfigs{id_of(1), {}, {"remote.storage.enable"}}), Error::kInvalidConfig);
  apply(DeleteTopic{id_of(3)});
  apply(DeleteTopic{id_of(1)});
  EXPECT_EQ(cluster.tiering(), (Tiering{"s3://a/", {{id_of(1), "t"}}}));
  EXPECT_EQ(apply(ForgetTombstone{id_of(1)}), Error::kNone);
  EXPECT_EQ(cluster.tiering(), (Tiering{"s3://a/", {}}));
  apply(DeleteTopic{id_of(2)});
  apply(ForgetTombstone{id_of(2)});
  EXPECT_EQ(cluster.tiering(), Tiering());
}

TEST_F(TieringState, StoredBytesStayAsTheyAre) {
  support::PinnedBytes pins;
  pins.add_command(Command{id_of(1), NameBucket{"s3://a/"}}, decode);
  pins.add_command(Command{id_of(1), ForgetTombstone{id_of(2)}}, decode);
  apply(RaiseLevel{kLevelOfTiering});
  create("t", 1);
  apply(NameBucket{"s3://a/"});
  apply(DeleteTopic{id_of(1)});
  EXPECT_EQ(cluster.snapshot().text()[4], 14);
  pins.add_snapshot(cluster);
  pins.check("metadata-tiering.hex");
}

}  // namespace
}  // namespace kontiki::metadata
