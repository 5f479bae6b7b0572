// Promotions of some topics, and stops of single partitions.
#include "builder.h"
#include "metadata/replay_levels.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(TeamMoves, TouchOnlyTheirOwnTopicsAndPartitions) {
  using enum ChangeMirror::Step;
  Built built;
  support::PinnedBytes pins;
  const auto expect = [&](const CommandBody& body, Error error = Error::kNone) {
    EXPECT_EQ(built.error_of(body), error);
    pins.add_command(Command{uuid(1), body}, decode);
    Cluster restored;
    EXPECT_TRUE(restored.restore(built.cluster.snapshot().bytes()) && restored == built.cluster);
  };
  const auto step = [](ChangeMirror::Step which, const char* only) {
    return ChangeMirror{
        .step = which, .name = "m", .id = uuid(1), .attempt = 1, .only = only, .promoted = {uuid(10)}};
  };
  const ChangeMirror creation{.name = "m", .id = uuid(1), .from = "k:1", .secret = "s", .exclude = "x"};
  built.register_nodes({1});
  built.apply(RaiseLevel{kLevelOfMirrors});
  expect(creation, Error::kInvalidRequest);
  built.apply(RaiseLevel{kLevelOfTeamMoves});
  expect(creation);
  built.apply(ChangeCopy{.mirror = uuid(1), .id = uuid(10), .name = "a", .added = {nodes({1})}});
  built.apply(ChangeCopy{.mirror = uuid(1), .id = uuid(11), .name = "b", .added = {nodes({1}), nodes({1})}});
  expect(step(kPromote, "a"));
  expect(step(kPromote, "b"), Error::kNotAsExpected);
  expect(step(kFinishPromotion, ""), Error::kNotAsExpected);
  expect(step(kFinishPromotion, "a"));
  EXPECT_FALSE(built.cluster.topic("a")->is_copy());
  EXPECT_TRUE(built.cluster.topic("b")->is_copy());
  EXPECT_EQ(built.cluster.mirrors().at("m").secret, "s");
  for (const std::int32_t partition : {1, 0}) {
    EXPECT_TRUE(built.cluster.topic("b")->copy->follows(partition));
    expect(ChangeCopy{.mirror = uuid(1), .id = uuid(11), .stop = "cut_back", .stop_partition = partition});
    EXPECT_FALSE(built.cluster.topic("b")->copy->follows(partition));
  }
  EXPECT_TRUE(built.cluster.topic("b")->copy->has_ended());
  pins.check("metadata-team-moves.hex");
}

}  // namespace
}  // namespace kontiki::metadata
