// A change of settings that names their present values applies only while they have them.
#include "builder.h"
#include "metadata/levels.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(ExpectedConfigsTest, OnlyTheFirstOfTwoChangesFromOneValueApplies) {
  Built built;
  built.register_nodes({1});
  built.apply(CreateTopic{"t", uuid(1), {}, {nodes({1})}});
  const auto change = [](const char* before, const char* after) {
    return SetTopicConfigs{.id = uuid(1), .set = {{"a", after}}, .remove = {}, .expected = {{"a", before}}};
  };
  EXPECT_EQ(decode(encode({uuid(9), change("", "1")}).bytes()), (Command{uuid(9), change("", "1")}));
  EXPECT_EQ(built.error_of(change("", "1")), Error::kInvalidRequest);
  built.apply(RaiseLevel{kLevelOfExpectedConfigs});
  EXPECT_EQ(built.apply(change("0", "1")).outcome.error, Error::kNotAsExpected);
  EXPECT_EQ(built.apply(change("", "1")).outcome.error, Error::kNone);
  EXPECT_EQ(built.apply(change("", "2")).outcome.error, Error::kNotAsExpected);
  EXPECT_EQ(built.cluster.topic("t")->configs, (Configs{{"a", "1"}}));
  EXPECT_EQ(built.apply(change("1", "2")).outcome.error, Error::kNone);
  EXPECT_EQ(built.cluster.topic("t")->configs, (Configs{{"a", "2"}}));
}

}  // namespace
}  // namespace kontiki::metadata
