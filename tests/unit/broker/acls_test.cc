// Users that may do what rules allow them, and nothing else.
#include "kafka/messages/add_offsets_to_txn.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/alter_client_quotas.h"
#include "kafka/messages/alter_configs.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_client_quotas.h"
#include "kafka/messages/describe_clients.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/messages/describe_producers.h"
#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/describe_topic_partitions.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "kafka/messages/elect_leaders.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "kafka/messages/list_transactions.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_delete.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/offset_for_leader_epoch.h"
#include "kafka/messages/schedules.h"
#include "kafka/messages/sync_group.h"
#include "kafka/messages/txn_offset_commit.h"
#include "kafka/messages/unregister_broker.h"
#include "kafka/messages/write_txn_markers.h"
#include "login.h"
#include "support/kafka_printer.h"
#include "world.h"

#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using metadata::Acl;
using metadata::AclOperation;
using metadata::AclResource;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class AclTest : public testing::Test {
 protected:
  AclTest() {
    world.create_topic("t", 1, 1);
    world.create_topic("u", 1, 1);
    EXPECT_EQ(
        world.submit(0, metadata::SetUserCredentials{"alice", sasl::credentials_of(kPassword), {}})->error,
        metadata::Error::kNone);
    EXPECT_EQ(log_in(alice, sasl::Mechanism::kPlain, "alice", kPassword), ErrorCode::kNone);
    EXPECT_EQ(log_in(admin, sasl::Mechanism::kPlain, "admin", kPassword), ErrorCode::kNone);
  }
  static World::Options options() {
    World::Options options{.nodes = 1, .shards = 2};
    options.users = {{"admin", sasl::credentials_of(kPassword)}};
    options.acls = true;
    return options;
  }
  void allow(AclOperation operation, AclResource resource, const std::string& name) {
    const Acl acl{.principal = "User:alice", .resource = resource, .name = name, .operation = operation};
    EXPECT_EQ(world.submit(0, metadata::ChangeAcls{{acl}, {}})->error, metadata::Error::kNone);
    world.sim().run_for(kSecond / 100);  // until all shards know
  }
  // In the newest version.
  template <class Request>
  auto ask(TestClient& client, const Request& request) {
    return client.call(request, kafka::find_api(kafka::MessageOf<Request>::kKey)->advertised.max);
  }
  template <class Request>
  std::string answer_to_alice(const Request& request) {
    const auto version = kafka::find_api(kafka::MessageOf<Request>::kKey)->advertised.max;
    return kafka::to_text(alice.call(request, version), version);
  }
  template <class Request, class Fill>
  void refuses(Fill fill) {
    Request request;
    fill(request);
    EXPECT_THAT(answer_to_alice(request), HasSubstr("AUTHORIZATION_FAILED"));
  }
  static kafka::MetadataRequest everything() {
    kafka::MetadataRequest request;
    request.topics.reset();
    return request;
  }
  static kafka::MetadataRequest metadata_of(const std::string& topic) {
    kafka::MetadataRequest request;
    request.topics->emplace_back().name = topic;
    return request;
  }
  ErrorCode produce(const std::string& topic) {
    return only(alice.call(produce_of(topic, 0, batch_of({"x"})), 9)).error_code;
  }
  ErrorCode fetch(const std::string& topic) { return only(alice.call(fetch_of(topic, 0, 0), 12)).error_code; }

  World world{options()};
  TestClient alice = world.client(0);
  TestClient admin = world.client(0);
};

TEST_F(AclTest, WhoStandsInTheFileMayDoEverything) {
  EXPECT_EQ(only(admin.call(produce_of("t", 0, batch_of({"x"})), 9)).error_code, ErrorCode::kNone);
  EXPECT_THAT(ask(admin, everything()).topics, SizeIs(2));
}

TEST_F(AclTest, AWriterChangesOnlyItsOwnSchedules) {
  using Change = kafka::ChangeScheduleRequest;
  world.sim().run_for(3 * kSecond);
  world.create_topic("q", 1, 1, {{"queue.enable", "true"}});
  allow(AclOperation::kWrite, AclResource::kTopic, "q");
  const auto change = [&](TestClient& client, std::string_view action, const char* name,
                          std::int64_t every_ms = 60'000) {
    const Change request{
        std::string(action),
        {.name = name, .queue = "q", .every_ms = every_ms, .value = Slice::copy_of(as_bytes("go"))}};
    return ask(client, request).error_code;
  };
  ASSERT_EQ(change(admin, Change::kCreate, "billing"), ErrorCode::kNone);
  EXPECT_EQ(change(alice, Change::kReplace, "billing"), ErrorCode::kNone) << "it changes nothing";
  ASSERT_EQ(change(alice, Change::kReplace, "own"), ErrorCode::kNone);
  EXPECT_EQ(change(admin, Change::kReplace, "own", 7'000), ErrorCode::kNone);
  for (const std::string_view action : {Change::kReplace, Change::kPause, Change::kDelete}) {
    EXPECT_EQ(change(alice, action, "billing", 5'000), ErrorCode::kTopicAuthorizationFailed) << action;
    EXPECT_EQ(change(alice, action, "own", 5'000), ErrorCode::kNone) << action;
  }
  allow(AclOperation::kDelete, AclResource::kTopic, "q");
  EXPECT_EQ(change(alice, Change::kDelete, "billing"), ErrorCode::kNone);
}

TEST_F(AclTest, DeliveringToATopicNeedsTheRightToWriteToIt) {
  world.sim().run_for(3 * kSecond);
  allow(AclOperation::kAlterConfigs, AclResource::kTopic, "t");
  allow(AclOperation::kCreate, AclResource::kTopic, "new");
  kafka::IncrementalAlterConfigsRequest alter;
  alter.resources.push_back({2, "t", {{"delivery.topic", 0, " u"}}});
  kafka::CreateTopicsRequest create;
  create.topics.push_back({"new", 1, 1, {}, {{"delivery.topic", "u"}}});
  EXPECT_EQ(ask(alice, alter).responses.at(0).error_code, ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(ask(alice, create).topics.at(0).error_code, ErrorCode::kTopicAuthorizationFailed);
  allow(AclOperation::kWrite, AclResource::kTopic, "u");
  EXPECT_EQ(ask(alice, alter).responses.at(0).error_code, ErrorCode::kTopicAuthorizationFailed)
      << "it would copy records that she may not read";
  allow(AclOperation::kRead, AclResource::kTopic, "t");
  EXPECT_EQ(ask(alice, alter).responses.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(ask(alice, create).topics.at(0).error_code, ErrorCode::kNone);
}

TEST_F(AclTest, ProducingNeedsARuleForTheTopic) {
  EXPECT_EQ(produce("t"), ErrorCode::kTopicAuthorizationFailed);
  EXPECT_THAT(answer_to_alice(kafka::InitProducerIdRequest{}), HasSubstr("CLUSTER_AUTHORIZATION_FAILED"));
  allow(AclOperation::kWrite, AclResource::kTopic, "t");
  EXPECT_EQ(produce("t"), ErrorCode::kNone);
  EXPECT_THAT(answer_to_alice(kafka::InitProducerIdRequest{}), HasSubstr("NONE"));
  // One topic after the other in one request.
  auto both = produce_of("u", 0, batch_of({"x"}));
  both.topic_data.push_back(produce_of("t", 0, batch_of({"y"})).topic_data.front());
  const auto answer = alice.call(both, 9);
  ASSERT_THAT(answer.responses, SizeIs(2));
  for (const auto& topic : answer.responses)
    EXPECT_EQ(topic.partition_responses.at(0).error_code,
              topic.name == "t" ? ErrorCode::kNone : ErrorCode::kTopicAuthorizationFailed);
  EXPECT_THAT(values_of(only(admin.call(fetch_of("u", 0, 0), 12))), IsEmpty());
  // Into a transaction that the request does not name, which may be another's.
  const std::vector<RecordToBuild> record{{.key = std::nullopt, .value = "x", .timestamp_ms = 1}};
  const Slice foreign =
      build_batch(record, {.id = ProducerId(1), .epoch = 0, .base_sequence = 0}, kTransactionalBatch);
  EXPECT_EQ(only(alice.call(produce_of("t", 0, foreign), 9)).error_code,
            ErrorCode::kTransactionalIdAuthorizationFailed);
  // Nothing would tell who waits for no answer; what is allowed is done.
  both.acks = 0;
  alice.send(both, 9);
  EXPECT_TRUE(alice.wait_closed());
  EXPECT_THAT(values_of(only(admin.call(fetch_of("t", 0, 0), 12))), ElementsAre("x", "y", "y"));
}

// Its connection goes over to the shard that does the work.
TEST_F(AclTest, WhoMovesStaysWhoItIs) {
  allow(AclOperation::kWrite, AclResource::kTopic, "t");
  allow(AclOperation::kWrite, AclResource::kTopic, "u");
  for (const std::string topic : {"t", "u"}) {
    TestClient client = world.client(0);
    ASSERT_EQ(log_in(client, sasl::Mechanism::kPlain, "alice", kPassword), ErrorCode::kNone);
    for (int i = 0; i < 50; ++i)
      ASSERT_EQ(only(client.call(produce_of(topic, 0, batch_of({"x"})), 9)).error_code, ErrorCode::kNone);
    EXPECT_EQ(only(client.call(fetch_of(topic, 0, 0), 12)).error_code, ErrorCode::kTopicAuthorizationFailed);
  }
}

TEST_F(AclTest, ConsumingNeedsOneForTheTopicAndOneForTheGroup) {
  EXPECT_EQ(fetch("t"), ErrorCode::kTopicAuthorizationFailed);
  allow(AclOperation::kRead, AclResource::kTopic, "t");
  EXPECT_EQ(fetch("t"), ErrorCode::kNone);
  // A session would go on with what was allowed when it began.
  auto request = fetch_of("t", 0, 0);
  request.session_epoch = 0;
  EXPECT_EQ(alice.call(request, 12).session_id, 0);
  kafka::FindCoordinatorRequest find;
  find.coordinator_keys = {"readers"};
  EXPECT_EQ(ask(alice, find).coordinators.at(0).error_code, ErrorCode::kGroupAuthorizationFailed);
  allow(AclOperation::kRead, AclResource::kGroup, "readers");
  EXPECT_NE(ask(alice, find).coordinators.at(0).error_code, ErrorCode::kGroupAuthorizationFailed);
  const Acl taken{.principal = "User:alice", .name = "t", .operation = AclOperation::kRead};
  ASSERT_TRUE(world.submit(0, metadata::ChangeAcls{{}, {taken}}));
  world.sim().run_for(kSecond / 100);
  EXPECT_EQ(fetch("t"), ErrorCode::kTopicAuthorizationFailed) << "the connection is the same";
}

TEST_F(AclTest, TopicsAreSeenByThoseWhoMayUseThem) {
  const auto names = [](const kafka::MetadataResponse& response) {
    std::vector<std::pair<std::string, ErrorCode>> found;
    for (const auto& topic : response.topics) found.emplace_back(topic.name.value_or(""), topic.error_code);
    return found;
  };
  const kafka::MetadataRequest all = everything();
  EXPECT_THAT(names(ask(alice, all)), IsEmpty());
  kafka::MetadataRequest one = metadata_of("t");
  const std::pair refused(std::string("t"), ErrorCode::kTopicAuthorizationFailed);
  for (const std::int16_t version : {0, 1, 9, 12})
    EXPECT_THAT(names(alice.call(one, version)), ElementsAre(refused)) << version;
  EXPECT_THAT(ask(alice, one).brokers, SizeIs(1));
  const Uuid id = world.broker(0).shard(0).cluster().topic("t")->id;
  kafka::MetadataRequest by_id;
  by_id.topics->push_back({id, std::nullopt});
  const auto hidden = ask(alice, by_id);
  ASSERT_THAT(hidden.topics, SizeIs(1));
  EXPECT_EQ(hidden.topics[0].name, std::nullopt);
  EXPECT_EQ(hidden.topics[0].error_code, ErrorCode::kTopicAuthorizationFailed);
  allow(AclOperation::kRead, AclResource::kTopic, "t");
  const std::pair seen(std::string("t"), ErrorCode::kNone);
  EXPECT_THAT(names(ask(alice, all)), ElementsAre(seen));
  EXPECT_THAT(names(ask(alice, by_id)), ElementsAre(seen));
  one.topics->emplace_back().name = "u";
  EXPECT_THAT(names(ask(alice, one)), ElementsAre(seen, std::pair(std::string("u"), refused.second)));
  one.include_topic_authorized_operations = true;
  EXPECT_EQ(alice.call(one, 9).topics.at(0).topic_authorized_operations, 1 << 3 | 1 << 8)
      << "READ and DESCRIBE";
}

TEST_F(AclTest, AskingForATopicMakesItOnlyForWhoMayCreateIt) {
  const kafka::MetadataRequest request = metadata_of("new");
  allow(AclOperation::kWrite, AclResource::kTopic, "new");
  EXPECT_EQ(ask(alice, request).topics.at(0).error_code, ErrorCode::kTopicAuthorizationFailed);
  EXPECT_EQ(world.broker(0).shard(0).cluster().topic("new"), nullptr);
  allow(AclOperation::kCreate, AclResource::kTopic, "new");
  ask(alice, request);
  EXPECT_NE(world.broker(0).shard(0).cluster().topic("new"), nullptr);
}

TEST_F(AclTest, PagesOfTopicsTellNoNamesOfOthers) {
  kafka::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = 1;
  auto page = ask(alice, request);
  EXPECT_THAT(page.topics, IsEmpty());
  EXPECT_EQ(page.next_cursor, std::nullopt);
  allow(AclOperation::kDescribe, AclResource::kTopic, "u");
  page = ask(alice, request);
  ASSERT_THAT(page.topics, SizeIs(1));
  EXPECT_EQ(page.topics[0].name, "u");
  EXPECT_EQ(page.next_cursor, std::nullopt);
  allow(AclOperation::kDescribe, AclResource::kTopic, "t");
  page = ask(alice, request);
  EXPECT_EQ(page.topics.at(0).name, "t");
  ASSERT_TRUE(page.next_cursor);
  request.cursor = page.next_cursor;
  EXPECT_EQ(ask(alice, request).topics.at(0).name, "u");
}

// All that names something, or is about the cluster.
TEST_F(AclTest, NoApiIsForgotten) {
  const auto in_group = [](auto& r) { r.group_id = "g"; };
  const auto in_transaction = [](auto& r) {
    r.transactional_id = "x";
    if constexpr (requires { r.group_id; }) r.group_id = "g";
  };
  const auto partition_of_t = [](auto& r) {
    r.topics.emplace_back().name = "t";
    r.topics[0].partitions.resize(1);
  };
  const auto nothing = [](auto&) {};
  refuses<kafka::ListOffsetsRequest>(partition_of_t);
  refuses<kafka::OffsetForLeaderEpochRequest>([](auto& r) {
    r.topics.emplace_back().topic = "t";
    r.topics[0].partitions.resize(1);
  });
  refuses<kafka::OffsetCommitRequest>(partition_of_t);
  refuses<kafka::OffsetFetchRequest>([](auto& r) { r.groups.emplace_back().group_id = "g"; });
  refuses<kafka::JoinGroupRequest>(in_group);
  refuses<kafka::SyncGroupRequest>(in_group);
  refuses<kafka::HeartbeatRequest>(in_group);
  refuses<kafka::LeaveGroupRequest>(in_group);
  refuses<kafka::DescribeGroupsRequest>([](auto& r) { r.groups = {"g"}; });
  refuses<kafka::DeleteGroupsRequest>([](auto& r) { r.groups_names = {"g"}; });
  refuses<kafka::OffsetDeleteRequest>(in_group);
  refuses<kafka::InitProducerIdRequest>(in_transaction);
  refuses<kafka::AddPartitionsToTxnRequest>(partition_of_t);
  refuses<kafka::AddOffsetsToTxnRequest>(in_transaction);
  refuses<kafka::EndTxnRequest>(in_transaction);
  refuses<kafka::TxnOffsetCommitRequest>(partition_of_t);
  refuses<kafka::DescribeTransactionsRequest>([](auto& r) { r.transactional_ids = {"x"}; });
  refuses<kafka::DescribeProducersRequest>([](auto& r) {
    r.topics.emplace_back().name = "t";
    r.topics[0].partition_indexes = {0};
  });
  refuses<kafka::DescribeTopicPartitionsRequest>([](auto& r) { r.topics.emplace_back().name = "t"; });
  refuses<kafka::CreateTopicsRequest>([](auto& r) {
    auto& topic = r.topics.emplace_back();
    topic.name = "new";
    topic.num_partitions = topic.replication_factor = 1;
  });
  refuses<kafka::DeleteTopicsRequest>([](auto& r) { r.topics.emplace_back().name = "t"; });
  refuses<kafka::DeleteRecordsRequest>(partition_of_t);
  refuses<kafka::CreatePartitionsRequest>([](auto& r) {
    r.topics.emplace_back().name = "t";
    r.topics[0].count = 2;
  });
  for (const std::int8_t type : {2, 4}) {  // a topic's settings, and a broker's
    const auto settings = [type](auto& r) {
      r.resources.emplace_back().resource_type = type;
      r.resources[0].resource_name = "t";
    };
    refuses<kafka::DescribeConfigsRequest>(settings);
    refuses<kafka::AlterConfigsRequest>(settings);
    refuses<kafka::IncrementalAlterConfigsRequest>(settings);
  }
  refuses<kafka::AlterPartitionReassignmentsRequest>(nothing);
  refuses<kafka::ListPartitionReassignmentsRequest>(nothing);
  refuses<kafka::ElectLeadersRequest>(nothing);
  refuses<kafka::DescribeLogDirsRequest>(nothing);
  refuses<kafka::WriteTxnMarkersRequest>([](auto& r) { r.markers.emplace_back().topics = {{"t", {0}}}; });
  refuses<kafka::DescribeQuorumRequest>(nothing);
  refuses<kafka::UnregisterBrokerRequest>(nothing);
  refuses<kafka::DescribeClientQuotasRequest>(nothing);
  refuses<kafka::DescribeClientsRequest>(nothing);
  refuses<kafka::MirrorProgressRequest>(nothing);
  refuses<kafka::InspectSourceRequest>(nothing);
  refuses<kafka::AlterClientQuotasRequest>([](auto& r) { r.entries.resize(1); });
  refuses<kafka::DescribeUserScramCredentialsRequest>(nothing);
  refuses<kafka::AlterUserScramCredentialsRequest>([](auto& r) { r.deletions.push_back({"admin", 1}); });
  refuses<kafka::DescribeAclsRequest>(nothing);
  refuses<kafka::CreateAclsRequest>([](auto& r) { r.creations.resize(1); });
  refuses<kafka::DeleteAclsRequest>([](auto& r) { r.filters.resize(1); });
  EXPECT_THAT(ask(alice, kafka::ListGroupsRequest{}).groups, IsEmpty());
  EXPECT_THAT(ask(alice, kafka::ListTransactionsRequest{}).transaction_states, IsEmpty());
  EXPECT_EQ(world.broker(0).shard(0).cluster().topics().size(), 2u) << "nothing has changed";
}

kafka::CreateAclsRequest::Creation rule(std::int8_t operation, const std::string& topic,
                                        bool is_prefix = false) {
  return {2, topic, static_cast<std::int8_t>(is_prefix ? 4 : 3), "User:alice", "*", operation, 3};
}

TEST_F(AclTest, RulesAreMadeFoundAndTakenAway) {
  auto wrong = rule(3, "t");
  wrong.principal = "alice";
  const auto made =
      ask(admin, kafka::CreateAclsRequest{{rule(3, "t"), wrong, rule(4, "u"), rule(4, "t", true)}});
  ASSERT_THAT(made.results, SizeIs(4));
  EXPECT_EQ(made.results[0].error_code, ErrorCode::kNone);
  EXPECT_EQ(made.results[1].error_code, ErrorCode::kInvalidRequest);
  world.sim().run_for(kSecond / 100);
  EXPECT_EQ(fetch("t"), ErrorCode::kNone);
  EXPECT_EQ(produce("t"), ErrorCode::kNone);

  kafka::DescribeAclsRequest find;
  find.resource_type_filter = find.operation = find.permission_type = 1;
  find.principal_filter.reset();
  find.host_filter.reset();
  find.resource_name_filter = "t";
  find.pattern_type_filter = 3;
  EXPECT_THAT(ask(admin, find).resources, SizeIs(1));
  find.pattern_type_filter = 2;
  EXPECT_THAT(ask(admin, find).resources, SizeIs(2)) << "whatever concerns it";
  find.pattern_type_filter = 1;
  find.resource_name_filter.reset();
  EXPECT_THAT(ask(admin, find).resources, SizeIs(3));

  world.crash(0);  // they outlive it
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  TestClient again = world.client(0);
  ASSERT_EQ(log_in(again, sasl::Mechanism::kPlain, "admin", kPassword), ErrorCode::kNone);
  EXPECT_THAT(ask(again, find).resources, SizeIs(3));
  kafka::DeleteAclsRequest remove;
  remove.filters.push_back({.resource_type_filter = 2,
                            .resource_name_filter = std::nullopt,
                            .pattern_type_filter = 1,
                            .principal_filter = "User:alice",
                            .host_filter = std::nullopt,
                            .operation = 4,
                            .permission_type = 1});
  const auto removed = ask(again, remove);
  EXPECT_THAT(removed.filter_results.at(0).matching_acls, SizeIs(2));
  EXPECT_THAT(ask(again, find).resources, SizeIs(1));
}

}  // namespace
}  // namespace kontiki::broker
