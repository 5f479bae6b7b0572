// Before a promotion, a team learns which of its settings and groups will work otherwise.

#include "mirror/lost_features.h"

#include "metadata/settings/topic_configs.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace kontiki::mirror {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::vector<std::string> warnings_in(const Checklist& list) {
  std::vector<std::string> all;
  for (const auto& line : list.response().lines) {
    EXPECT_EQ(line.verdict, kafka::InspectSourceResponse::Line::kWarns);
    all.push_back(line.message);
  }
  return all;
}

std::vector<std::string> warnings_of_copy(const metadata::Configs& settings) {
  Checklist list;
  warn_of_ignored_settings("t", settings, list);
  return warnings_in(list);
}

TEST(LostFeatures, DefaultsAndSettingsThatAreIdleInKafkaTooGetNoWarning) {
  metadata::Configs all;
  for (const metadata::TopicConfig& config : metadata::topic_configs())
    all.emplace(config.name, config.default_value);
  EXPECT_THAT(warnings_of_copy(all), IsEmpty());
  EXPECT_THAT(warnings_of_copy(
                  {{"cleanup.policy", "compact"}, {"retention.ms", "5"}, {"compression.gzip.level", "9"}}),
              IsEmpty());
}

TEST(LostFeatures, EachValueThatOnlyKafkaObeysIsNamed) {
  for (const auto& [name, value] : metadata::Configs{{"file.delete.delay.ms", "1"},
                                                     {"flush.messages", "1"},
                                                     {"flush.ms", "1"},
                                                     {"index.interval.bytes", "1"},
                                                     {"follower.replication.throttled.replicas", "*"},
                                                     {"leader.replication.throttled.replicas", "*"},
                                                     {"max.message.bytes", "2000000000"},
                                                     {"message.downconversion.enable", "false"},
                                                     {"message.format.version", "2.8-IV1"},
                                                     {"preallocate", "true"},
                                                     {"segment.bytes", "1000"},
                                                     {"segment.index.bytes", "100"},
                                                     {"segment.jitter.ms", "1"}})
    EXPECT_THAT(
        warnings_of_copy({{name, value}}),
        ElementsAre(AllOf(HasSubstr("'t'"), HasSubstr(name), HasSubstr(value), HasSubstr("has no effect"))));
}

TEST(LostFeatures, CompressionGetsNoWarning) {
  EXPECT_THAT(warnings_of_copy({{"compression.type", "zstd"}}), IsEmpty());
}

TEST(LostFeatures, AStreamsGroupIsNamedToTheTeamWhoseTopicsItReads) {
  const std::vector<kafka_client::Group> groups = {
      {"classic", "classic", "Stable"}, {"ours", "streams", "Stable"}, {"theirs", "streams", "Empty"}};
  const GroupSurvey survey{.groups = {{"classic", {}}, {"ours", {}}}};
  const auto ours =
      AllOf(HasSubstr("'ours'"), HasSubstr("group.protocol=classic"), HasSubstr("still has members"));
  Checklist of_team, of_all;
  warn_of_streams_groups(groups, survey, false, of_team);
  warn_of_streams_groups(groups, survey, true, of_all);
  EXPECT_THAT(warnings_in(of_team), ElementsAre(ours));
  EXPECT_THAT(warnings_in(of_all),
              ElementsAre(ours, AllOf(HasSubstr("'theirs'"), Not(HasSubstr("members")))));
}

}  // namespace
}  // namespace kontiki::mirror
