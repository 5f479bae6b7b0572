// The log decides between two changes that each passed its proposer, and a released log replays as it was written.
#include "metadata/topic_links.h"

#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <utility>
#include <vector>

namespace kontiki::metadata {
namespace {

// The topics a, b and c have the ids 1, 2 and 3, and take dead letters.
Built linkable_topics(std::uint32_t level) {
  Built built;
  built.register_nodes({1});
  built.apply(RaiseLevel{level});
  std::uint8_t id = 0;
  for (const char* name : {"a", "b", "c"})
    built.apply(
        CreateTopic{name, uuid(++id), {{"errors.deadletterqueue.group.enable", "true"}}, {nodes({1})}});
  return built;
}

CommandBody set_on(std::uint8_t id, Configs configs) {
  return SetTopicConfigs{uuid(id), std::move(configs), {}};
}

CommandBody letters_go(std::uint8_t from, const char* to) {
  return set_on(from, {{"queue.enable", "true"}, {"queue.dead.letters", to}});
}

// Each pair in both orders.
std::vector<std::pair<CommandBody, CommandBody>> conflicting_changes() {
  const CommandBody delays = set_on(2, {{"delivery.topic", "c"}});
  std::vector<std::pair<CommandBody, CommandBody>> pairs{{set_on(1, {{"delivery.topic", "b"}}), delays},
                                                         {letters_go(1, "b"), letters_go(2, "a")}};
  const CommandBody of_group = SetGroupConfigs{"g", {{"errors.deadletterqueue.topic.name", "b"}}, {}};
  for (const CommandBody& link : {letters_go(1, "b"), of_group})
    for (const CommandBody& fault : {delays, set_on(2, {{"cleanup.policy", "delete,compact"}}),
                                     set_on(2, {{"errors.deadletterqueue.group.enable", "false"}})})
      pairs.emplace_back(link, fault);
  for (const auto& [first, second] : std::vector(pairs)) pairs.emplace_back(second, first);
  return pairs;
}

TEST(TopicLinks, TheSecondOfTwoConflictingChangesIsRefused) {
  for (const auto& [first, second] : conflicting_changes()) {
    Built built = linkable_topics(kLevelOfTopicLinks);
    EXPECT_FALSE(broken_link(built.cluster, second));
    EXPECT_EQ(built.apply(first).outcome.error, Error::kNone);
    EXPECT_EQ(built.apply(second).outcome.error, Error::kInvalidConfig);
  }
}

TEST(TopicLinks, AReleasedLogKeepsBothAndLaterChangesPass) {
  for (const auto& [first, second] : conflicting_changes()) {
    Built built = linkable_topics(kLevelOfTopicLinks - 1);
    EXPECT_EQ(built.apply(first).outcome.error, Error::kNone);
    EXPECT_TRUE(broken_link(built.cluster, second)) << "a proposer refuses it at every level";
    EXPECT_EQ(built.apply(second).outcome.error, Error::kNone);
    built.apply(RaiseLevel{kLevelOfTopicLinks});
    EXPECT_EQ(built.apply(set_on(1, {{"retention.ms", "1"}})).outcome.error, Error::kNone);
    EXPECT_EQ(built.apply(set_on(2, {{"retention.ms", "1"}})).outcome.error, Error::kNone);
  }
}

}  // namespace
}  // namespace kontiki::metadata
