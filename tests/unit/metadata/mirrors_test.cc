// Mirrors and their copies in the metadata.
#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class MirrorsTest : public testing::Test, public Built {
 protected:
  using Step = ChangeMirror::Step;

  MirrorsTest() {
    register_nodes({1});
    apply(SetClusterId{uuid(99)});
    EXPECT_EQ(error_of(creation()), Error::kInvalidRequest) << "below its level";
    apply(RaiseLevel{kLevelOfMirrors});
    EXPECT_EQ(error_of(creation()), Error::kNone);
    EXPECT_EQ(error_of(new_copy("t", 10)), Error::kNone);
  }
  static ChangeMirror creation(const std::string& name = "old", std::uint8_t id = 1) {
    return {.name = name, .id = uuid(id), .from = "kafka1:9092", .secret = "password", .now_ms = 5};
  }
  static ChangeMirror step(Step which, std::int64_t attempt = 0) {
    return {.step = which, .name = "old", .id = uuid(1), .attempt = attempt, .refusal = "away"};
  }
  static ChangeCopy new_copy(const std::string& name, std::uint8_t id, std::uint8_t mirror = 1) {
    return {
        .mirror = uuid(mirror), .id = uuid(id), .name = name, .source_id = uuid(50), .added = {nodes({1})}};
  }
  static ChangeCopy growth() {
    return {.mirror = uuid(1),
            .id = uuid(10),
            .existing = 1,
            .added = {nodes({1})},
            .set = {{"retention.ms", "5"}}};
  }
  const Mirror& old() const { return cluster.mirrors().at("old"); }
  void expect_whole_snapshot() {
    Cluster restored;
    ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
    EXPECT_TRUE(restored == cluster);
  }
};

TEST_F(MirrorsTest, AMirrorIsCreatedOnceAndKeepsItsSource) {
  EXPECT_EQ(error_of(creation()), Error::kNone);
  EXPECT_EQ(error_of(creation("old", 2)), Error::kMirrorExists);
  ChangeMirror alter = step(Step::kAlter);
  alter.source_cluster_id = uuid(99).text();
  EXPECT_EQ(error_of(alter), Error::kOtherSource);
  alter.source_cluster_id = "first";
  EXPECT_EQ(error_of(alter), Error::kNone);
  alter.source_cluster_id = "second";
  EXPECT_EQ(error_of(alter), Error::kOtherSource);
  EXPECT_EQ(old(), (Mirror{uuid(1), "kafka1:9092", "", "password", "first", 0, 5}));
  expect_whole_snapshot();
}

TEST_F(MirrorsTest, OnlyItsMirrorChangesACopyAndNoOtherTopic) {
  apply(CreateTopic{"own", uuid(11), {}, {nodes({1})}});
  apply(creation("other", 2));
  EXPECT_EQ(error_of(new_copy("own", 12)), Error::kTopicExists);
  EXPECT_EQ(error_of(ChangeCopy{.mirror = uuid(1), .id = uuid(11), .stop = "deleted"}), Error::kTopicExists);
  EXPECT_EQ(error_of(ChangeCopy{.mirror = uuid(2), .id = uuid(10), .stop = "deleted"}), Error::kTopicExists);
  EXPECT_EQ(error_of(new_copy("__consumer_offsets", 12)), Error::kInvalidName);
  EXPECT_EQ(error_of(CreatePartitions{uuid(10), 1, {nodes({1})}}), Error::kIsCopy);
  EXPECT_EQ(error_of(growth()), Error::kNone);
  EXPECT_EQ(error_of(ChangeCopy{.mirror = uuid(1), .id = uuid(10), .stop = "deleted", .stop_reason = "why"}),
            Error::kNone);
  const Topic& copy = *cluster.topic("t");
  EXPECT_EQ(copy.partitions.size(), 2U);
  EXPECT_EQ(copy.configs, (Configs{{"retention.ms", "5"}}));
  EXPECT_EQ(copy.copy, (Copy{uuid(1), uuid(50), false, "deleted", "why"}));
  EXPECT_FALSE(cluster.topic("own")->copy);
  expect_whole_snapshot();
}

TEST_F(MirrorsTest, OnlyTheCurrentAttemptPromotes) {
  EXPECT_EQ(error_of(step(Step::kFinishPromotion, 0)), Error::kNotAsExpected);
  apply(step(Step::kPromote));
  EXPECT_EQ(error_of(step(Step::kRefusePromotion, 1)), Error::kNone);
  EXPECT_EQ(old().refusal, "away");
  EXPECT_EQ(error_of(step(Step::kFinishPromotion, 1)), Error::kNotAsExpected);
  apply(step(Step::kPromote));
  EXPECT_EQ(error_of(step(Step::kFinishPromotion, 1)), Error::kNotAsExpected);
  EXPECT_TRUE(cluster.topic("t")->is_copy());
  EXPECT_EQ(apply(step(Step::kFinishPromotion, 2)).changes, std::vector<Change>{ConfigChanged{uuid(10)}});
  EXPECT_FALSE(cluster.topic("t")->is_copy());
  EXPECT_EQ(error_of(step(Step::kPromote)), Error::kNone);
  EXPECT_EQ(old().phase, MirrorPhase::kPromoted);
}

TEST_F(MirrorsTest, APromotionEndsTheCopyingAndTheSecretOfOneMirror) {
  apply(creation("other", 2));
  apply(new_copy("u", 11, 2));
  EXPECT_EQ(error_of(step(Step::kDelete)), Error::kIsCopy);
  apply(step(Step::kForcePromotion));
  EXPECT_EQ(old().secret, "");
  EXPECT_TRUE(cluster.topic("u")->is_copy());
  EXPECT_EQ(error_of(growth()), Error::kPromoted);
  EXPECT_EQ(error_of(new_copy("v", 12)), Error::kPromoted);
  EXPECT_EQ(error_of(CreatePartitions{uuid(10), 1, {nodes({1})}}), Error::kNone);
  EXPECT_EQ(error_of(step(Step::kDelete)), Error::kNone);
  EXPECT_EQ(cluster.topic("t")->copy->source_id, uuid(50)) << "dead letters name it";
  expect_whole_snapshot();
}

TEST_F(MirrorsTest, TheGroupOfACopiedQueueHoldsIt) {
  ChangeCopy queue = new_copy("q", 11);
  queue.set = {{"queue.enable", "true"}, {"queue.dead.letters", "dlq.q"}};
  EXPECT_EQ(error_of(queue), Error::kNone);
  EXPECT_TRUE(cluster.subscriptions_of(uuid(11)).contains("q"));
}

TEST_F(MirrorsTest, WithoutMirrorsTheSnapshotHasItsOlderVersion) {
  EXPECT_EQ(static_cast<int>(cluster.snapshot().data()[4]), 11);
  apply(DeleteTopic{uuid(10)});
  EXPECT_EQ(error_of(step(Step::kDelete)), Error::kNone);
  EXPECT_LT(static_cast<int>(cluster.snapshot().data()[4]), 11);
}

TEST_F(MirrorsTest, CommandsComeBackAndCutOnesAreRefused) {
  ChangeCopy stop = growth();
  stop.stop = "";
  stop.remove = {"segment.ms"};
  for (const CommandBody& body :
       std::vector<CommandBody>{creation(), step(Step::kRefusePromotion, 7), new_copy("t", 1), stop}) {
    const Command command{uuid(3), body};
    const Slice bytes = encode(command);
    EXPECT_TRUE(decode(bytes.bytes()).value() == command);
    for (std::size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode(bytes.bytes().first(size)));
  }
}

}  // namespace
}  // namespace kontiki::metadata
