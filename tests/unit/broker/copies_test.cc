// Copies in a cluster. The tests stand in for the puller.

#include "broker/api/audit_json.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/copy_jobs.h"
#include "kafka/messages/copy_topics.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/mirrors.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/take_jobs.h"
#include "model/era.h"
#include "model/record_headers.h"
#include "source_batches.h"
#include "world.h"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class CopiesTest : public testing::Test {
 protected:
  using ErrorCode = kafka::ErrorCode;
  using Settings = std::vector<kafka::CopyTopicsRequest::Config>;
  using Values = std::vector<std::string>;
  using Deliveries = std::vector<std::pair<std::int64_t, int>>;

  CopiesTest() : world(kThree) {
    EXPECT_TRUE(world.wait([&] {
      for (std::size_t i = 0; i < world.size(); ++i)
        if (!world.broker(i).ready() || world.broker(i).shard(0).cluster().level() < metadata::kLevelMax)
          return false;
      return true;
    }));
    mirror_id = world.client(0).call(creation(), 0).mirrors.at(0).id;
  }
  static kafka::MirrorsRequest creation() {
    return {
        .action = kafka::MirrorsRequest::kCreate, .name = "old", .from = "kafka1:9092", .secret = "sesame"};
  }
  void run(std::int64_t seconds) { world.sim().run_for(seconds * kSecond); }
  std::int64_t now_ms() { return sim::SimClock::kWallStartMs + world.sim().now_us() / 1000; }
  Uuid id_of(const std::string& topic) { return world.broker(0).shard(0).cluster().topic(topic)->id; }
  std::size_t leader(const std::string& topic = "t") {
    EXPECT_TRUE(world.wait_leader(topic, 0));
    return world.leader(topic, 0).value_or(0);
  }
  template <class Request>
  auto ask(const Request& request, std::int16_t version = 0, const std::string& topic = "t") {
    return world.client(leader(topic)).call(request, version);
  }
  kafka::CopyTopicsResponse::Topic follow(kafka::CopyTopicsRequest::Topic topic) {
    return world.client(0).call(kafka::CopyTopicsRequest{mirror_id, {std::move(topic)}}, 0).topics.at(0);
  }
  void make(const std::string& topic, const Settings& settings = {}, std::int32_t partitions = 1) {
    EXPECT_EQ(follow({topic, source_id, partitions, settings}).error_code, ErrorCode::kNone);
  }
  kafka::CopyRecordsRequest copying(kafka::CopyRecordsRequest::Partition part,
                                    const std::string& topic = "t") {
    part.topic_id = id_of(topic);
    return {{std::move(part)}};
  }
  kafka::CopyRecordsResponse::Partition copy(const std::vector<Slice>& batches,
                                             const std::string& topic = "t") {
    return ask(copying(source::fetched(0, batches), topic), 0, topic).partitions.at(0);
  }
  void promote(std::size_t at = 0, bool waits = true) {
    const kafka::MirrorsRequest request{.action = kafka::MirrorsRequest::kForcePromotion, .name = "old"};
    EXPECT_EQ(world.client(at).call(request, 0).error_code, ErrorCode::kNone);
    if (waits) run(1);  // for the skip of offsets
  }
  kafka::ProduceResponse::Partition write(const std::string& value, ProducerStamp producer = {}) {
    return only(ask(produce_of("t", 0, batch_of({value}, producer, now_ms())), kProduceVersion));
  }
  Values values(const std::string& topic = "t", std::int64_t from = 0) {
    return values_of(only(ask(fetch_of(topic, 0, from), kFetchVersion, topic)));
  }
  // The value is whether the group has begun anew.
  bool set_jobs(std::int64_t end, std::vector<kafka::UnfinishedRun> runs) {
    const auto answer = ask(kafka::CopyJobsRequest{"t", id_of("t"), 0, "t", 0, end, std::move(runs)});
    EXPECT_EQ(answer.error_code, ErrorCode::kNone);
    return answer.has_begun_anew;
  }
  Deliveries take() {
    const auto taken = ask(kafka::TakeJobsRequest{.group_id = "t",
                                                  .topic_id = id_of("t"),
                                                  .partitions = {0},
                                                  .member_id = "w",
                                                  .max_wait_ms = 500,
                                                  .max_records = 100,
                                                  .isolates_suspects = false});
    Deliveries got;
    for (const auto& partition : taken.partitions)
      for (const auto& range : partition.acquired_records)
        for (std::int64_t at = range.first_offset; at <= range.last_offset; ++at)
          got.emplace_back(at, range.delivery_count);
    return got;
  }
  Slice with_headers(std::int64_t offset, const std::vector<std::pair<std::string, std::string>>& headers,
                     bool has_value = true) {
    const std::string value = std::to_string(offset);
    NewRecord record(now_ms(), std::nullopt, has_value ? std::optional(as_bytes(value)) : std::nullopt);
    for (const auto& [name, text] : headers) record.add({name, as_bytes(text)});
    Slice batch = batch_from({&record, 1});
    stamp(batch.writable(), Offset(offset), 50);
    return batch;
  }

  World world;
  Uuid mirror_id;
  const Uuid source_id = Uuid::random(world.sim().prng());
  const Settings queue{
      {"queue.enable", "true"}, {"retention.unfinished", "true"}, {"queue.dead.letters", "dlq.t"}};
};

TEST_F(CopiesTest, ACopyRefusesEveryWrite) {
  make("t");
  EXPECT_EQ(copy({source::batch(0, 2, {ProducerId(0), 0, 0})}).end_offset, 2);
  const auto refused = write("new");
  EXPECT_EQ(refused.error_code, ErrorCode::kPolicyViolation);
  EXPECT_FALSE(kafka::is_retriable(refused.error_code));
  EXPECT_THAT(refused.error_message.value_or(""), testing::HasSubstr("mirror promote"));
  auto in_transaction = produce_of("t", 0, source::in_transaction(0, 1, 5));
  in_transaction.transactional_id = "id";
  EXPECT_EQ(only(ask(in_transaction, 12)).error_code, ErrorCode::kPolicyViolation);
  EXPECT_EQ(ask(kafka::AddPartitionsToTxnRequest{"id", 5, 0, {{"t", {0}}}}, 3)
                .results.at(0)
                .results_by_partition.at(0)
                .partition_error_code,
            ErrorCode::kPolicyViolation);
  EXPECT_EQ(
      ask(kafka::DeleteRecordsRequest{{{"t", {{0, 1}}}}, 1000}, 2).topics.at(0).partitions.at(0).error_code,
      ErrorCode::kPolicyViolation);
  EXPECT_EQ(
      ask(kafka::CreatePartitionsRequest{{{"t", 2, std::nullopt}}, 1000, false}, 3).results.at(0).error_code,
      ErrorCode::kPolicyViolation);
  EXPECT_EQ(ask(kafka::CancelDelayedRequest{.topic = "t", .id = Slice::copy_of("id")}).error_code,
            ErrorCode::kPolicyViolation);
  EXPECT_EQ(ask(kafka::RedriveDeadLettersRequest{.topic = "t", .target_topic = ""}).error_code,
            ErrorCode::kPolicyViolation);

  world.create_topic("later", 1, 3, {{"delivery.topic", "t"}});
  ask(produce_of("later", 0, batch_of({"moved"}, {}, now_ms())), kProduceVersion, "later");
  run(12);
  EXPECT_EQ(values(), (Values{"0", "1"}));
  promote();
  run(1);
  EXPECT_EQ(write("new", {ProducerId(0), 0, 0}).base_offset, offsets_skipped_in(kTermOfPromotion) + 3)
      << "the source's producer 0 is another one";
  EXPECT_EQ(values(), (Values{"0", "1", "moved", "new"}));
}

TEST_F(CopiesTest, AConsumerPassesGapsAndFindsRecordsByTime) {
  make("t");
  copy({source::batch(0, 1), source::batch(5, 2, {}, 0, 50, 2000), source::marker(9, 8, true)});
  EXPECT_EQ(values(), (Values{"0", "5", "6"}));
  const Slice last = only(ask(fetch_of("t", 0, 7), kFetchVersion)).records->whole();
  EXPECT_TRUE(RecordBatchView::parse(last.bytes()).value().is_control());
  EXPECT_EQ(RecordBatchView::parse(last.bytes()).value().base_offset(), Offset(9));
  kafka::ListOffsetsRequest lookup;
  lookup.topics.push_back({"t", {{.partition_index = 0, .timestamp = 2001}}});
  EXPECT_EQ(ask(lookup, 7).topics.at(0).partitions.at(0).offset, 6);
}

TEST_F(CopiesTest, ANewLeaderKnowsThePositionAndTakesNothingTwice) {
  make("t");
  std::vector<Slice> batches;
  for (std::int64_t offset = 0; offset < 1500; ++offset) batches.push_back(source::batch(offset, 1));
  EXPECT_EQ(copy(batches).end_offset, 1500);
  const std::size_t first = leader();
  world.crash(first);
  run(2);
  world.start(first);
  ASSERT_TRUE(world.wait_ready());
  const auto position = copy({});
  EXPECT_EQ(position.end_offset, 1500);
  EXPECT_EQ(position.source_epoch, 50);
  batches.push_back(source::batch(1500, 1));
  EXPECT_EQ(copy(batches).end_offset, 1501);
  EXPECT_EQ(values("t", 1499), (Values{"1499", "1500"}));
}

TEST_F(CopiesTest, NoMirroredBatchFollowsAWrite) {
  make("t");
  // Each of these requests is on its way while the promotion arrives.
  TestClient puller = world.client(leader()), producer = world.client(leader()), command = world.client(0);
  command.send(kafka::MirrorsRequest{.action = kafka::MirrorsRequest::kForcePromotion, .name = "old"}, 0);
  std::vector<Slice> batches;
  for (std::int64_t offset = 0; offset < 200; ++offset) {
    batches.push_back(source::batch(offset, 1));
    puller.send(copying(source::fetched(0, batches)), 0);
    producer.send(produce_of("t", 0, batch_of({"new"}, {}, now_ms())), kProduceVersion);
    world.sim().run_for(200);
  }
  run(2);
  EXPECT_EQ(write("new").error_code, ErrorCode::kNone);
  const auto late = copy({source::batch(900, 1)});
  EXPECT_EQ(late.error_code, ErrorCode::kPolicyViolation);
  EXPECT_TRUE(late.is_promoted);
  const Values all = values();
  EXPECT_TRUE(std::ranges::is_partitioned(all, [](const std::string& value) { return value != "new"; }));
}

TEST_F(CopiesTest, ALeaderThatWasDownPromotesItsPartition) {
  make("t", {}, 30);
  copy({source::batch(0, 1)});
  const std::size_t first = leader();
  world.crash(first);
  promote(other_than(first), false);
  for (std::size_t i = 0; i < 3; ++i)
    if (world.runs(i)) world.crash(i);
  for (std::size_t i = 0; i < 3; ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_TRUE(world.wait([&] {
    for (std::int32_t number = 0; number < 30; ++number)
      if (const auto* host = world.host(first, "t", number);
          host == nullptr || !host->partition().copy().is_promoted())
        return false;
    return true;
  }));
  EXPECT_GT(write("new").base_offset, kSkippedOffsets);
}

TEST_F(CopiesTest, AStoppedCopyStaysAsItIs) {
  make("t");
  EXPECT_EQ(follow({.name = "t", .stop = "cut_back", .stop_reason = "why"}).error_code, ErrorCode::kNone);
  EXPECT_EQ(copy({source::batch(0, 1)}).error_code, ErrorCode::kPolicyViolation);
  EXPECT_EQ(write("new").error_code, ErrorCode::kPolicyViolation);
  follow({.name = "t", .stop = ""});
  EXPECT_EQ(copy({source::batch(0, 1)}).end_offset, 1);
}

TEST_F(CopiesTest, NoOtherTopicIsAdoptedAndRefusedSettingsAreNamed) {
  world.create_topic("own", 1, 3);
  EXPECT_EQ(follow({"own", source_id, 2}).error_code, ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(copy({source::batch(0, 1)}, "own").error_code, ErrorCode::kPolicyViolation);
  const Settings settings{{"retention.ms", "-1"},
                          {"min.insync.replicas", "5"},
                          {"vendor.speed", "9"},
                          {"unclean.leader.election.enable", "true"}};
  EXPECT_EQ(follow({"t", source_id, 1, settings}).left_out,
            (Values{"min.insync.replicas", "vendor.speed", "unclean.leader.election.enable"}));
  EXPECT_EQ(follow({"t", mirror_id, 1}).error_code, ErrorCode::kInconsistentTopicId);
  make("t", {{"retention.ms", std::nullopt}, {"segment.ms", "5000"}}, 3);
  const metadata::Topic& topic = *world.broker(0).shard(0).cluster().topic("t");
  EXPECT_EQ(topic.partitions.size(), 3U);
  EXPECT_EQ(topic.configs, (metadata::Configs{{"key.partitioner", "murmur2"}, {"segment.ms", "5000"}}));
}

TEST_F(CopiesTest, RetentionRestsUntilThePromotion) {
  make("t", {{"retention.ms", "1000"}});
  copy({source::batch(0, 3)});
  run(150);
  EXPECT_EQ(copy({}).start_offset, 0);
  promote();
  EXPECT_TRUE(world.wait([&] { return world.host(0, "t", 0)->log_start() >= Offset(3); }, 300 * kSecond));
}

TEST_F(CopiesTest, AQueueGivesOutOnlyItsUnfinishedJobsAfterThePromotion) {
  make("t", queue);
  make("dlq.t", {{"errors.deadletterqueue.group.enable", "true"}});
  const std::string later = std::to_string(now_ms() + 3'600'000);
  copy({source::batch(0, 4), with_headers(4, {{"x-opt-delivery-time", later}}),
        with_headers(5, {{"ttl", "1000"}}), source::batch(9, 1)});
  EXPECT_FALSE(set_jobs(50, {{1, 1, 2, 0}, {2, 2, 1, now_ms() + 60'000}, {4, 5, 0, 0}, {9, 49, 0, 0}}));
  run(15);
  EXPECT_EQ(take(), Deliveries());
  EXPECT_EQ(world.host(0, "t", 0)->share_progress("t")->lag, 5);
  EXPECT_EQ(world.host(0, "t", 0)->partition().share_groups().find("t")->archiving_records(), 0)
      << "the ttl rests, too";
  promote();
  run(2);
  EXPECT_EQ(take(), (Deliveries{{1, 3}, {9, 1}}));
  EXPECT_EQ(values("dlq.t"), Values{"5"});
  EXPECT_EQ(ask(kafka::CopyJobsRequest{"t", id_of("t"), 0, "t", 0, 10}).error_code,
            ErrorCode::kPolicyViolation);
}

TEST_F(CopiesTest, AGroupFollowsARewindOfItsSource) {
  make("t", queue);
  copy({source::batch(0, 4)});
  EXPECT_FALSE(set_jobs(4, {}));
  EXPECT_TRUE(set_jobs(4, {{1, 2, 0, 0}}));
  EXPECT_FALSE(set_jobs(4, {{1, 2, 0, 0}}));
  promote();
  EXPECT_EQ(take(), (Deliveries{{1, 1}, {2, 1}}));
}

// A delay topic with five records. Its source has delivered record 0.
class CopiedDelaysTest : public CopiesTest {
 protected:
  CopiedDelaysTest() {
    make("t", {{"delivery.topic", "out"}});
    world.create_topic("out", 1, 3);
    copy({source::batch(0, 5)});
    kafka::CopyJobsRequest page{.topic = "t", .topic_id = id_of("t")};
    page.waiting = {{0, 10, 20}, {2, 20, 20}, {1, 30, 20}};
    page.scheduled_end = 3;
    EXPECT_EQ(ask(page).error_code, ErrorCode::kNone);
    page.waiting = {{2, 20, 20}, {4, 25, 20}};
    page.scheduled_end = -1;
    EXPECT_EQ(ask(page).error_code, ErrorCode::kNone);
    run(12);
    EXPECT_EQ(values("out"), Values());
  }
};

TEST_F(CopiedDelaysTest, AForcedPromotionMovesOnlyTheRecordsThatWaitAtTheSource) {
  promote();
  run(2);
  EXPECT_THAT(values("out"), testing::UnorderedElementsAre("1", "2", "3", "4"));
}

// A planned promotion skips no offsets, so the leader keeps the mover that it had for the copy.
TEST_F(CopiedDelaysTest, APlannedPromotionMovesOnlyTheRecordsThatWaitAtTheSource) {
  for (const auto action : {kafka::MirrorsRequest::kPromote, kafka::MirrorsRequest::kFinishPromotion}) {
    const kafka::MirrorsRequest request{.action = action, .name = "old", .attempt = 1};
    ASSERT_EQ(world.client(0).call(request, 0).error_code, ErrorCode::kNone);
  }
  run(3);
  EXPECT_THAT(values("out"), testing::UnorderedElementsAre("1", "2", "3", "4"));
}

TEST_F(CopiesTest, ALetterOfTheSourceFindsItsRecord) {
  make("t");
  make("dlq", {{"errors.deadletterqueue.group.enable", "true"}});
  copy({source::batch(0, 2)});
  copy({with_headers(0,
                     {{"__dlq.errors.topic", "t"},
                      {"__dlq.errors.partition", "0"},
                      {"__dlq.errors.offset", "1"},
                      {"__dlq.errors.group", "g"},
                      {"__dlq.errors.topic.id", source_id.text()}},
                     false)},
       "dlq");
  promote();
  const auto answer = ask(kafka::RedriveDeadLettersRequest{.topic = "dlq", .target_topic = ""}, 0, "dlq");
  EXPECT_EQ(answer.count, 1) << answer.error_message;
  EXPECT_EQ(values(), (Values{"0", "1", "1"}));
}

TEST_F(CopiesTest, TheSecretStandsInNoAnswerAndNoAudit) {
  TestClient client = world.client(0);
  client.send(kafka::MirrorsRequest{}, 0);
  ASSERT_TRUE(client.wait([&] { return client.answers() == 1; }));
  EXPECT_TRUE(client.frame(0).text().contains("kafka1:9092"));
  EXPECT_FALSE(client.frame(0).text().contains("sesame"));
  const std::string audited =
      boost::json::serialize(AuditJson(kafka::ApiKey::kMirrors, 0).json_of(creation()));
  EXPECT_TRUE(audited.contains("kafka1:9092"));
  EXPECT_FALSE(audited.contains("sesame"));
  const kafka::MirrorsRequest elsewhere{
      .action = kafka::MirrorsRequest::kAlter, .name = "old", .from = "other:9092"};
  EXPECT_EQ(world.client(0).call(elsewhere, 0).error_code, ErrorCode::kInvalidRequest);
}

TEST_F(CopiesTest, ABadSourceIsRefused) {
  const auto error_with = [&](auto field, const std::string& value) {
    kafka::MirrorsRequest request = creation();
    request.name = "new";
    request.*field = value;
    return world.client(0).call(request, 0).error_code;
  };
  using Request = kafka::MirrorsRequest;
  EXPECT_EQ(error_with(&Request::from, "kafka1:9092,kafka2"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with(&Request::topics, "("), ErrorCode::kInvalidRegularExpression);
  EXPECT_EQ(error_with(&Request::name, "old"), ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(error_with(&Request::source_cluster_id, world.broker(0).shard(0).cluster().cluster_id().text()),
            ErrorCode::kInconsistentClusterId);
}

TEST_F(CopiesTest, MirrorsTakeRightsOnTheCluster) {
  using metadata::AclOperation;
  const auto caller =
      std::make_shared<const Caller>(world.broker(0).shard(0), metadata::AclClient("ann", "host", {}));
  const auto is_refused = [&](auto request) { return permit(caller, request).refusal.has_value(); };
  const auto allow = [&](AclOperation operation) {
    metadata::Acl rule;
    rule.principal = "User:ann";
    rule.resource = metadata::AclResource::kCluster;
    rule.name = metadata::kClusterName;
    rule.host = "*";
    rule.operation = operation;
    ASSERT_TRUE(world.submit(0, metadata::ChangeAcls{{rule}, {}}));
  };
  const auto refused_changes = [&] {
    return std::vector{is_refused(creation()), is_refused(kafka::CopyTopicsRequest()),
                       is_refused(kafka::CopyRecordsRequest()), is_refused(kafka::CopyJobsRequest())};
  };
  EXPECT_TRUE(is_refused(kafka::MirrorsRequest()));
  allow(AclOperation::kDescribe);
  EXPECT_FALSE(is_refused(kafka::MirrorsRequest()));
  EXPECT_EQ(refused_changes(), std::vector(4, true));
  allow(AclOperation::kAlter);
  EXPECT_EQ(refused_changes(), std::vector(4, false));
}

}  // namespace
}  // namespace kontiki::broker
