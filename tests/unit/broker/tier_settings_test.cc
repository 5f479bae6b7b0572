// Only plain logs are tiered, in whichever order the settings come, and a broker without tiered topics does little.
#include "broker/admin/tiering_plan.h"
#include "kafka/messages/create_topics.h"
#include "unit/broker/tiered_topic.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

std::string refusal_of_tiered(World& world, const metadata::Configs& more) {
  kafka::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "new";
  topic.num_partitions = topic.replication_factor = 1;
  topic.configs.push_back({"remote.storage.enable", "true"});
  for (const auto& [name, value] : more) topic.configs.push_back({name, value});
  request.validate_only = true;
  return world.client(0).call(request, 7).topics.at(0).error_message.value_or("");
}

TEST_F(TieredTopic, QueuesAndCompactionAreRefusedInEachOrder) {
  create();
  world.create_topic("target", 1, 1);
  int number = 0;
  for (const auto& [name, value] : metadata::Configs{{"queue.enable", "true"},
                                                     {"cleanup.policy", "compact,delete"},
                                                     {"retention.unfinished", "true"},
                                                     {"retention.finished.ms", "1000"},
                                                     {"delivery.topic", "target"},
                                                     {"errors.deadletterqueue.group.enable", "true"}}) {
    const auto is_refusal = testing::HasSubstr("Only plain logs can be tiered");
    EXPECT_THAT(refusal_of_tiered(world, {{name, value}}), is_refusal) << name;
    EXPECT_THAT(alter("t", name, value), is_refusal) << name;
    const std::string other = "other" + std::to_string(++number);
    world.create_topic(other, 1, 1, {{name, value}});
    EXPECT_THAT(alter(other, "remote.storage.enable", "true"), is_refusal) << name;
    // Two requests at the same moment both pass the checks of their brokers.
    EXPECT_EQ(world.submit(0, metadata::SetTopicConfigs{metadata().topic("t")->id, {{name, value}}, {}})
                  .value()
                  .error,
              metadata::Error::kInvalidConfig);
  }
  EXPECT_EQ(refusal_of_tiered(world, {}), "");
}

TEST_F(TieredTopic, TieringCannotBeTurnedOffAndLocalRetentionNeedsIt) {
  create();
  EXPECT_THAT(alter("t", "remote.storage.enable", "false"), testing::HasSubstr("cannot be turned off"));
  EXPECT_THAT(alter("t", "remote.storage.enable", std::nullopt), testing::HasSubstr("cannot be turned off"));
  world.create_topic("plain", 1, 1);
  EXPECT_THAT(alter("plain", "local.retention.ms", "5"),
              testing::HasSubstr("needs remote.storage.enable=true"));
}

TEST_F(TieredTopic, ATopicThatBecomesTieredUploadsItsPast) {
  world.create_topic("t", 1, 3);
  produce(300);
  const std::uint64_t of_probes = bucket().requests();
  run(100);
  EXPECT_EQ(bucket().requests(), of_probes);
  EXPECT_EQ(metadata().tiering().bucket, "");
  ASSERT_EQ(alter("t", "remote.storage.enable", "true"), "");
  EXPECT_TRUE(within(20, [&] { return host().partition().tier().end() > Offset(260); }));
  ASSERT_EQ(alter("t", "local.retention.ms", "1000"), "");
  ASSERT_TRUE(becomes_remote());
  EXPECT_TRUE(reads_all());
}

TEST_F(TieredTopic, ABucketThatHasNeverWorkedIsNotNamedAndStopsNoStart) {
  bucket().set_faults({.hanging = 100});
  create();
  restart_all();
  world.submit(0, metadata::DeleteTopic{metadata().topic("t")->id}).value();
  EXPECT_EQ(metadata().tiering(), metadata::Tiering());
  create();
  produce(100);
  run(20);
  EXPECT_EQ(metadata().tiering().bucket, "");
  EXPECT_THAT(health(), testing::HasSubstr("s3://sim/tier/ has not answered"));
}

TEST(TierSettings, TieringNeedsABucket) {
  World without({});
  ASSERT_TRUE(without.wait_ready());
  without.sim().run_for(10 * kSecond);
  EXPECT_THAT(refusal_of_tiered(without, {}), testing::HasSubstr("Start every broker with --bucket"));
}

TEST_F(TieredTopic, AMirrorsCopyTakesTheSettingsThatGoTogether) {
  const metadata::Configs tiered{{"remote.storage.enable", "true"}, {"local.retention.ms", "5"}};
  const auto left_out = [&](const BrokerOptions& options, const metadata::Configs& present,
                            metadata::ChangeCopy change) {
    std::vector<std::string> names;
    leave_out_unfit_tiering(metadata(), options, present, change, names);
    EXPECT_TRUE(check_tiering_here(metadata(), options, present, metadata::changed(present, change)));
    return names;
  };
  const BrokerOptions own = world.options_of(0);
  metadata::ChangeCopy change;
  change.set = tiered;
  EXPECT_THAT(left_out(own, {}, change), testing::IsEmpty());
  EXPECT_THAT(left_out({}, {}, change), testing::ElementsAre("local.retention.ms", "remote.storage.enable"));
  change.set = {{"cleanup.policy", "compact"}, {"retention.ms", "9"}};
  change.remove = {"remote.storage.enable"};
  EXPECT_THAT(left_out(own, tiered, change), testing::ElementsAre("cleanup.policy", "remote.storage.enable"));
}

}  // namespace
}  // namespace kontiki::broker
