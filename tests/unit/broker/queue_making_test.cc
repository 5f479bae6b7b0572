// One request makes all parts of a queue, and a queue refuses what it could not obey.

#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/join_group.h"
#include "login.h"
#include "share_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using metadata::AclOperation;
using metadata::Configs;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::IsSupersetOf;

class QueueMakingTest : public testing::Test {
 protected:
  QueueMakingTest() {
    EXPECT_TRUE(world.wait([&] { return cluster().level() == metadata::kLevelMax; }));
    submit(metadata::SetUserCredentials{"alice", sasl::credentials_of(kPassword), {}});
    log_in_as("admin");
  }
  static World::Options options() {
    World::Options options{.shards = 2};
    options.users = {{"admin", sasl::credentials_of(kPassword)}};
    options.acls = true;
    return options;
  }
  const metadata::Cluster& cluster() { return world.broker(0).shard(0).cluster(); }
  void log_in_as(const char* user) {
    client = std::make_unique<TestClient>(world.sim(), World::name(0), 9092);
    EXPECT_EQ(log_in(*client, sasl::Mechanism::kPlain, user, kPassword), ErrorCode::kNone);
  }
  void submit(metadata::CommandBody command) {
    EXPECT_EQ(world.submit(0, std::move(command))->error, metadata::Error::kNone);
    world.sim().run_for(kSecond);
  }
  void allow(AclOperation operation, const char* topic) {
    submit(metadata::ChangeAcls{{{.principal = "User:alice",
                                  .resource = metadata::AclResource::kTopic,
                                  .name = topic,
                                  .operation = operation}},
                                {}});
  }
  // These return the reason of a refusal.
  std::string create(const std::string& name, Configs configs = {}, std::int32_t partitions = -1) {
    configs.emplace("queue.enable", "true");
    kafka::CreateTopicsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({name, partitions, -1, {}, {}});
    for (const auto& [setting, value] : configs) request.topics[0].configs.push_back({setting, value});
    const auto response = client->call(request, 7);
    world.sim().run_for(kSecond);
    return response.topics.at(0).error_message.value_or("");
  }
  std::string alter(const char* name, const char* setting, const std::optional<std::string>& value,
                    std::int8_t type = 2) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, name, {{setting, static_cast<std::int8_t>(value ? 0 : 1), value}}});
    const auto response = client->call(request, 1);
    world.sim().run_for(kSecond);
    return response.responses.at(0).error_message.value_or("");
  }
  std::string grow(const char* name) {
    kafka::CreatePartitionsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({name, 2, std::nullopt});
    return client->call(request, 3).results.at(0).error_message.value_or("");
  }
  void produce(const char* topic) {
    EXPECT_EQ(only(client->call(produce_of(topic, 0, batch_of({"a"})), kProduceVersion)).error_code,
              ErrorCode::kNone);
  }
  ShareClient worker() {
    ShareClient made(world, 0, "a");
    EXPECT_EQ(log_in(made.client(), sasl::Mechanism::kPlain, "admin", kPassword), ErrorCode::kNone);
    return made;
  }
  Offset kept_from(const char* topic) {
    storage::Retention retention;
    world.host(0, topic, 0)->adjust(retention);
    return retention.keep_from;
  }

  World world{options()};
  std::unique_ptr<TestClient> client;
};

TEST_F(QueueMakingTest, OneCommandMakesTheTopicItsGroupAndItsDeadLetters) {
  const Index before = cluster().applied();
  ASSERT_EQ(create("t"), "");
  EXPECT_EQ(cluster().applied(), before + 1);
  EXPECT_THAT(cluster().topic("t")->configs,
              IsSupersetOf(Configs{{"queue.dead.letters", "dlq.t"}, {"retention.finished.ms", "60000"}}));
  EXPECT_TRUE(cluster().subscriptions_of(cluster().topic("t")->id).contains("t"));
  EXPECT_TRUE(cluster().subscriptions_of(cluster().topic("dlq.t")->id).contains("kontiki-dlq.dlq.t"));
  EXPECT_THAT(create("t"), HasSubstr("already"));
}

TEST_F(QueueMakingTest, RetentionKeepsJobsAndLettersThatOnlyAnotherGroupHasFinished) {
  ASSERT_EQ(create("t"), "");
  for (const char* topic : {"t", "dlq.t"}) {
    produce(topic);
    world.host(0, topic, 0)->share()->reset("other", Offset(1), [](ErrorCode) {});
    world.sim().run_for(kSecond);
    EXPECT_EQ(kept_from(topic), Offset(0)) << topic;
  }
}

TEST_F(QueueMakingTest, AnAdoptedTopicKeepsItsRecordsAndItsRetention) {
  world.create_topic("t", 1, 1);
  produce("t");
  ASSERT_EQ(alter("t", "queue.enable", "true"), "");
  EXPECT_EQ(kept_from("t"), Offset(0));
  EXPECT_FALSE(cluster().topic("t")->configs.contains("retention.finished.ms"));
  ASSERT_NE(cluster().topic("dlq.t"), nullptr);
  ASSERT_EQ(alter("t", "retention.unfinished", std::nullopt), "");
  EXPECT_EQ(kept_from("t"), Offset(0)) << "the default of queues counts";

  EXPECT_THAT(alter("dlq.t", "queue.enable", "true"), HasSubstr("cannot become a queue"));
  submit(metadata::DeleteTopic{cluster().topic("dlq.t")->id});
  ASSERT_EQ(alter("t", "queue.dead.letters", "dlq.t"), "");
  EXPECT_NE(cluster().topic("dlq.t"), nullptr);
}

TEST_F(QueueMakingTest, ARefusedQueueLeavesNothing) {
  world.create_topic("dlq.taken", 1, 1);
  world.create_topic("dlq_near", 1, 1);
  const std::size_t topics = cluster().topics().size();
  EXPECT_THAT(create("taken"), HasSubstr("takes no dead letters"));
  EXPECT_THAT(create("near"), HasSubstr("dlq.near for dead letters cannot be created"));
  EXPECT_THAT(create(std::string(246, 'x')), HasSubstr("at most 245"));
  EXPECT_THAT(create("t", {{"cleanup.policy", "compact,delete"}}), HasSubstr("compaction"));
  EXPECT_THAT(create("t", {{"delivery.topic", "dlq.taken"}}), HasSubstr("delivery.topic"));
  EXPECT_THAT(create("t", {{"queue.unique.ms", "1000"}}, 2), HasSubstr("one partition"));
  EXPECT_THAT(create("t", {{"queue.backoff.ms", "600000"}}), HasSubstr("set both"));
  EXPECT_THAT(create("t", {{"queue.dead.letters", "missing"}}), HasSubstr("create it first"));
  EXPECT_THAT(create("t", {{"queue.enable", "false"}, {"queue.tries", "3"}}), HasSubstr("not a queue"));
  EXPECT_EQ(cluster().topics().size(), topics);
}

TEST_F(QueueMakingTest, DeadLettersGoToAnotherQueueButNotInACircle) {
  ASSERT_EQ(create("failed", {{"queue.dead.letters", ""}}), "");
  ASSERT_EQ(create("t", {{"queue.dead.letters", "failed"}}), "");
  EXPECT_EQ(cluster().topics().size(), 2u);
  EXPECT_THAT(alter("failed", "queue.dead.letters", "t"), HasSubstr("would come back"));
  EXPECT_THAT(alter("t", "queue.dead.letters", "t"), HasSubstr("would come back"));
  produce("t");
  ShareClient a = worker();
  ASSERT_EQ(a.get(a.fetch(1, 5000)), delivered(0, 0));
  ASSERT_EQ(a.acknowledge(3, 0, 0), ErrorCode::kNone);
  EXPECT_TRUE(
      world.wait([&] { return world.host(0, "failed", 0)->partition().high_watermark() == Offset(1); }));
}

TEST_F(QueueMakingTest, OnlyAQueueWithoutOrderAndUniquenessGetsMorePartitions) {
  ASSERT_EQ(create("ordered", {{"queue.ordered", "true"}}) + create("unique", {{"queue.unique.ms", "1"}}) +
                create("t"),
            "");
  EXPECT_THAT(grow("ordered"), HasSubstr("queue.ordered"));
  EXPECT_THAT(grow("unique"), HasSubstr("queue.unique.ms"));
  EXPECT_EQ(grow("t"), "");
}

TEST_F(QueueMakingTest, TheGroupOfAQueueIsNeitherDeletedNorTakenNorToldOtherRules) {
  ASSERT_EQ(create("t"), "");
  EXPECT_EQ(client->call(kafka::DeleteGroupsRequest{{"t"}}, 2).results.at(0).error_code,
            ErrorCode::kGroupSubscribedToTopic);
  kafka::JoinGroupRequest join;
  join.group_id = "t";
  EXPECT_EQ(client->call(join, 5).error_code, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_THAT(alter("t", "share.delivery.count.limit", "3", 32), HasSubstr("queue.tries"));
  EXPECT_EQ(alter("t", "share.auto.offset.reset", "earliest", 32), "");
}

TEST_F(QueueMakingTest, TheGroupThatRemembersLettersStaysAsLongAsTheirTopic) {
  ASSERT_EQ(create("t"), "");
  const kafka::DeleteGroupsRequest deletion{{"kontiki-dlq.dlq.t"}};
  EXPECT_EQ(client->call(deletion, 2).results.at(0).error_code, ErrorCode::kGroupSubscribedToTopic);
  kafka::DeleteShareGroupOffsetsRequest forgetting;
  forgetting.group_id = "kontiki-dlq.dlq.t";
  forgetting.topics.push_back({"dlq.t"});
  EXPECT_EQ(client->call(forgetting, 0).error_code, ErrorCode::kGroupSubscribedToTopic);
  submit(metadata::DeleteTopic{cluster().topic("dlq.t")->id});
  EXPECT_NE(client->call(deletion, 2).results.at(0).error_code, ErrorCode::kGroupSubscribedToTopic);
}

TEST_F(QueueMakingTest, WhatASubscriptionRefusesAtItsStartIsRefusedLaterToo) {
  ASSERT_EQ(create("t", {{"queue.enable", "false"}, {"retention.unfinished", "true"}}, 1), "");
  ASSERT_EQ(create("t.later", {{"queue.enable", "false"}}), "");
  for (const char* group : {"t.billing", "t.later"}) {
    ASSERT_EQ(alter(group, "share.release.backoff.mode", "exponential", 32), "");
    submit(metadata::HoldTopic{group, cluster().topic("t")->id, 0});
  }
  for (const char* policy : {"compact", "compact,delete"})
    EXPECT_THAT(alter("t", "cleanup.policy", policy), HasSubstr("Compaction would delete"));
  EXPECT_THAT(alter("", "log.cleanup.policy", "compact", 4), HasSubstr("A topic with subscriptions"));
  EXPECT_THAT(alter("t", "retention.unfinished", "false"), HasSubstr("retention would delete"));
  EXPECT_THAT(alter("t", "retention.unfinished", std::nullopt), HasSubstr("retention would delete"));
  EXPECT_THAT(alter("t", "queue.enable", "true"), HasSubstr("would replace theirs"));
  EXPECT_THAT(create("t.billing"), HasSubstr("A subscription uses the group"));
  EXPECT_THAT(alter("t.later", "queue.enable", "true"), HasSubstr("A subscription uses the group"));
  EXPECT_EQ(alter("t", "retention.ms", "60000"), "");

  for (const char* group : {"t.billing", "t.later"}) submit(metadata::ReleaseTopics{group, {}});
  EXPECT_EQ(alter("t", "cleanup.policy", "compact"), "");
}

TEST_F(QueueMakingTest, AReaderBeginsANewGroupOnlyIfItHasDeadLetters) {
  ASSERT_EQ(create("t", {{"queue.enable", "false"}}), "");
  allow(AclOperation::kRead, "t");
  submit(metadata::ChangeAcls{{{.principal = "User:alice",
                                .resource = metadata::AclResource::kGroup,
                                .name = "g",
                                .operation = AclOperation::kRead}},
                              {}});
  log_in_as("alice");
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = "g";
  request.topics.emplace_back().topic_name = "t";
  EXPECT_EQ(client->call(request, 0).error_code, ErrorCode::kGroupAuthorizationFailed);
  EXPECT_FALSE(cluster().holds_any_topic("g"));

  submit(metadata::SetGroupConfigs{"g", {{"errors.deadletterqueue.topic.name", "dlq.g"}}, {}});
  kafka::FindCoordinatorRequest finding;
  finding.key = "g";
  client->call(finding, 2);
  world.sim().run_for(5 * kSecond);
  EXPECT_EQ(client->call(request, 0).error_code, ErrorCode::kNone);
  EXPECT_TRUE(cluster().holds_any_topic("g"));
  EXPECT_THAT(cluster().configs_of_group("g"),
              IsSupersetOf(Configs{{"share.isolation.level", "read_committed"}}));
}

TEST_F(QueueMakingTest, APausedQueueGivesNoJobsAndResumingWakesItsWorkers) {
  ASSERT_EQ(create("t", {{"queue.paused", "true"}}), "");
  ShareClient a = worker();
  EXPECT_THAT(a.get(a.fetch(1, 1000)), IsEmpty());
  const std::int32_t waiting = a.client().send(a.fetch(1, 25'000), kShareVersion);
  world.sim().run_for(kSecond);
  produce("t");
  world.sim().run_for(kSecond);
  EXPECT_EQ(a.client().answers(), 0u);
  ASSERT_EQ(alter("t", "queue.paused", "false"), "");
  ASSERT_EQ(a.client().answers(), 1u);
  EXPECT_EQ(ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(waiting, kShareVersion)),
            delivered(0, 0));
}

TEST_F(QueueMakingTest, DeadLettersTakeRightsOfTheirOwn) {
  ASSERT_EQ(create("others"), "");
  world.create_topic("secret", 1, 1);
  log_in_as("alice");
  allow(AclOperation::kCreate, "t");
  EXPECT_THAT(create("t"), HasSubstr("right to create the topic dlq.t"));
  EXPECT_THAT(create("t", {{"queue.dead.letters", "dlq.others"}}), HasSubstr("right to write to"));
  allow(AclOperation::kWrite, "others");
  EXPECT_THAT(create("t", {{"queue.dead.letters", "others"}}), HasSubstr("right to change the settings"));
  allow(AclOperation::kCreate, "dlq.t");
  EXPECT_EQ(create("t"), "");
  allow(AclOperation::kAlterConfigs, "secret");
  allow(AclOperation::kCreate, "dlq.secret");
  EXPECT_THAT(alter("secret", "queue.enable", "true"), HasSubstr("right to read the topic secret"));

  const auto describe = [&](std::vector<std::string> keys) {
    kafka::DescribeConfigsRequest request;
    request.resources.push_back({2, "others", std::move(keys)});
    return client->call(request, 4).results.at(0).error_code;
  };
  EXPECT_EQ(describe({"queue.enable", "queue.tries"}), ErrorCode::kNone);
  EXPECT_EQ(describe({"queue.enable", "retention.ms"}), ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(describe({}), ErrorCode::kTopicAuthorizationFailed);
}

}  // namespace
}  // namespace kontiki::broker
