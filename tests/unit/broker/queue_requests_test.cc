// Kontiki's own requests about queues, and members that wait for records.

#include "broker/queue/queues.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/describe_share_records.h"
#include "kafka/messages/list_delayed.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class QueueRequestsTest : public QueuesTest {
 protected:
  NewRecord delayed(std::string_view id, std::int64_t due_ms) {
    NewRecord made = record(id, kTime, std::to_string(due_ms));
    made.add({"x-opt-delivery-id", as_bytes(id)});
    return made;
  }
  static kafka::CancelDelayedRequest cancel_of(std::string_view id, std::int64_t token = 0) {
    return {.topic = "t", .id = Slice::copy_of(id), .token = token};
  }
  std::int32_t cancel(std::string_view id, std::int64_t token = 0) {
    const auto answer = world.client(leader()).call(cancel_of(id, token), 0);
    EXPECT_EQ(answer.error_code, ErrorCode::kNone) << answer.error_message;
    return answer.cancelled;
  }
  // Each record of "t" becomes a dead letter.
  void reject(const std::vector<NewRecord>& records) {
    send(records);
    const std::int64_t last = std::ssize(records) - 1;
    ShareClient a = member("a");
    EXPECT_EQ(a.get(a.fetch()), delivered(0, last));
    EXPECT_EQ(a.acknowledge(3, 0, last), ErrorCode::kNone);
    run(1);
  }
  static kafka::RedriveDeadLettersRequest redrive_of(std::int32_t count_max = -1) {
    return {.topic = kOut, .count_max = count_max, .target_topic = ""};
  }
  TestClient at_letters() {
    EXPECT_TRUE(world.wait_leader(kOut, 0));
    return world.client(*world.leader(kOut, 0));
  }
  void lead_letters_elsewhere() {
    host(kOut).replica()->transfer_leader(World::node_id(other_than(leader())));
    run(1);
    EXPECT_NE(*world.leader(kOut, 0), leader());
  }
};

TEST_F(QueueRequestsTest, OtherClientsSeeNoKeysOfOurOwn) {
  const auto answer = world.client(0).call(kafka::ApiVersionsRequest{"test", "1"}, 3);
  for (const auto& api : answer.api_keys) EXPECT_LT(api.api_key, kafka::kFirstOwnKey);
  EXPECT_EQ(std::ranges::count(answer.finalized_features, kafka::kOwnApisFeature,
                               &kafka::ApiVersionsResponse::FinalizedFeatureKey::name),
            1);
}

TEST_F(QueueRequestsTest, WaitingRecordsAreListedInPagesByDueTime) {
  set_topic("delivery.topic", kOut);
  const std::int64_t due_ms = now_ms() + 60'000;
  send({delayed("c", due_ms + 1), delayed("\xff", due_ms), record("b", kTime, std::to_string(due_ms))});
  run(1);
  std::vector<std::string> seen;
  kafka::ListDelayedRequest request{.topic = "t", .records_max = 2};
  for (const bool has_more : {true, false}) {
    const auto page = world.client(leader()).call(request, 0);
    EXPECT_EQ(page.waiting, 3);
    EXPECT_EQ(page.has_more, has_more);
    for (const auto& one : page.records) {
      seen.push_back(
          fmt::format("{} {} {}", one.offset, one.due_ms - due_ms, one.id ? one.id->text() : "none"));
      request.after_due_ms = one.due_ms;
      request.after_offset = one.offset;
    }
  }
  EXPECT_THAT(seen, ElementsAre("1 0 \xff", "2 0 none", "0 1 c"));
  EXPECT_EQ(world.client(other_than(leader())).call(request, 0).error_code, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(QueueRequestsTest, ACancelledRecordIsNeverCopiedAndARepeatGetsTheSameAnswer) {
  set_topic("delivery.topic", kOut);
  const std::int64_t due_ms = now_ms() + 20'000;
  send({delayed("a", due_ms), delayed("b", due_ms), delayed("a", due_ms)});
  EXPECT_EQ(cancel("a", 5), 2) << "it waits until they are scheduled";
  world.crash(leader());
  EXPECT_EQ(cancel("a", 5), 2);
  EXPECT_EQ(cancel("a", 6), 0);
  run(25);
  EXPECT_THAT(moved(), ElementsAre(testing::StartsWith("b ")));
  EXPECT_EQ(cancel("b"), 0);
}

// The followers pause around the due time, so that the plan and the cancellation are both decided before a commit.
TEST_F(QueueRequestsTest, ACancelThatRacesWithTheMoveSaysWhichOneWon) {
  set_topic("delivery.topic", kOut);
  PartitionHost& at = host();
  const std::size_t lead = leader();
  for (const bool cancels_first : {true, false}) {
    send({delayed("a", now_ms() + 1'100)});
    run(1);
    const partition::CancelRecords cancellation{0, {at.partition().moves().waiting().front()}};
    std::size_t cancelled = 0;
    const auto cancel_now = [&] {
      world.broker(lead)
          .shard(world.broker(lead).node().shard_of(at.id()))
          .queues()
          .cancel_waiting(at, cancellation, {}, world.sim().now_us() + kSecond,
                          [&](ErrorCode, std::size_t count) { cancelled = count; });
    };
    for (const std::size_t i : {other_than(lead), other_than(lead + 1)}) world.node(i).pause();
    if (cancels_first) cancel_now();
    world.sim().run_for(kSecond / 5);
    if (!cancels_first) cancel_now();
    for (const std::size_t i : {other_than(lead), other_than(lead + 1)}) world.node(i).resume();
    run(2);
    EXPECT_EQ(cancelled, cancels_first ? 1u : 0u);
    EXPECT_THAT(moved(), SizeIs(cancels_first ? 0 : 1));
  }
}

TEST_F(QueueRequestsTest, LocksBackOffsAndCountsAreDescribed) {
  set("share.release.backoff.mode", "fixed");
  produce(6);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(4)), delivered(0, 3));
  EXPECT_EQ(a.acknowledge(2, 0, 0), ErrorCode::kNone);
  EXPECT_EQ(a.acknowledge(1, 1, 1), ErrorCode::kNone);
  kafka::DescribeShareRecordsRequest request{"g", {{"t", {0, 1}}}};
  const auto answer = world.client(leader()).call(request, 0);
  const auto& shown = answer.topics.at(0).partitions.at(0);
  EXPECT_EQ(std::tuple(shown.start_offset, shown.lag, shown.locked, shown.backing_off),
            std::tuple(0, 5, 2, 1));
  std::vector<std::string> ranges;
  for (const auto& one : shown.ranges) {
    ranges.push_back(fmt::format("{}-{} {} {} {}", one.first_offset, one.last_offset, one.state,
                                 one.delivery_count, one.member_id));
    EXPECT_GT(one.ends_in_ms, 1'000);
  }
  EXPECT_THAT(ranges, ElementsAre("0-0 4 1 ", "2-3 1 1 a"));
  EXPECT_EQ(answer.topics.at(0).partitions.at(1).error_code, ErrorCode::kUnknownTopicOrPartition);
  request.ranges_max = 1;
  const auto cut = world.client(leader()).call(request, 0).topics.at(0).partitions.at(0);
  EXPECT_EQ(std::tuple(cut.has_more, cut.ranges.size(), cut.locked), std::tuple(true, 1u, 2));
}

TEST_F(QueueRequestsTest, LettersGoBackOnceThoughTwoRequestsTakeThem) {
  use_dead_letters();
  reject({record("a"), record("b", "trace", "7"), record("c")});
  kafka::RedriveDeadLettersRequest request = redrive_of(1);
  request.validate_only = true;
  EXPECT_EQ(at_letters().call(request, 0).next_offset, 1);
  request.validate_only = false;
  request.drops = true;
  EXPECT_EQ(at_letters().call(request, 0).next_offset, 1);
  // One sends back, and one drops. Each letter goes one way.
  request.count_max = -1;
  TestClient client = at_letters();
  const auto first = client.send(redrive_of(), 0), second = client.send(request, 0);
  EXPECT_EQ(client.receive<decltype(request)>(first, 0).count, 2);
  EXPECT_EQ(client.receive<decltype(request)>(second, 0).count, 0);
  EXPECT_THAT(moved("t"), ElementsAre("a", "b trace=7", "c", again("b trace=7"), again("c")));
}

TEST_F(QueueRequestsTest, TheNextLeaderFinishesARedriveOfLettersThatOnlyPointToRecords) {
  set("errors.deadletterqueue.topic.name", kOut);
  set("errors.deadletterqueue.copy.record.enable", "false");
  reject({record("a", "trace", "7")});
  lead_letters_elsewhere();
  TestClient client = at_letters();
  client.send(redrive_of(), 0);
  PartitionHost& origin = host();
  ASSERT_TRUE(world.wait([&] { return origin.partition().high_watermark() == Offset(2); }));
  world.crash(*world.leader(kOut, 0));
  EXPECT_THAT(host(kOut).partition().moves().plans(), SizeIs(1));
  run(2);
  EXPECT_EQ(at_letters().call(redrive_of(), 0).count, 0);
  EXPECT_THAT(host(kOut).partition().moves().plans(), IsEmpty());
  EXPECT_THAT(moved("t"), ElementsAre("a trace=7", again("a trace=7")));
}

TEST_F(QueueRequestsTest, ALetterThatCannotGoBackStopsTheRedriveThere) {
  set("errors.deadletterqueue.topic.name", kOut);
  set("errors.deadletterqueue.copy.record.enable", "false");
  std::string noise;  // that no codec makes smaller
  for (Prng prng(1); noise.size() < 2'000;) noise += static_cast<char>(prng.next());
  reject({record("a"), record("b"), record(noise)});
  world.create_topic("small", 1, 3, {{"max.message.bytes", "1000"}});
  host().delete_records(Offset(1), world.sim().now_us() + kSecond, [](ErrorCode, Offset) {});
  run(1);
  kafka::RedriveDeadLettersRequest request = redrive_of();
  const auto outcome = [&] {
    const auto answer = at_letters().call(request, 0);
    return std::tuple(answer.error_code, answer.refused_offset, answer.count);
  };
  EXPECT_EQ(outcome(), std::tuple(ErrorCode::kResourceNotFound, 0, 0));
  kafka::RedriveDeadLettersRequest drop = redrive_of(1);
  drop.drops = true;
  EXPECT_EQ(at_letters().call(drop, 0).count, 1);
  request.target_topic = "none";
  EXPECT_EQ(outcome(), std::tuple(ErrorCode::kUnknownTopicOrPartition, 1, 0));
  request.target_topic = "small";
  EXPECT_EQ(outcome(), std::tuple(ErrorCode::kMessageTooLarge, 2, 1));
  EXPECT_THAT(moved("small"), ElementsAre(again("b", 1, "")));
}

TEST_F(QueueRequestsTest, AMemberThatWaitsGetsItsRecordInTheRecordsOwnCommit) {
  ShareClient a = member("a"), b = member("b");
  const auto first = a.client().send(a.fetch(1, 5'000), kShareVersion),
             second = b.client().send(b.fetch(1, 5'000), kShareVersion);
  run(1);
  const Index before = host().partition().applied();
  host().produce(batch_of({"x", "y", "z"}), INT64_MAX, [](const ProduceResult&) {});
  EXPECT_EQ(host().replica()->core().last_index(), before + 3) << "the batch and two acquisitions";
  auto got = ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(first, kShareVersion));
  EXPECT_EQ(host().partition().high_watermark(), Offset(3)) << "nobody gets it before its commit";
  got.push_back(
      ShareClient::offsets_of(b.client().receive<kafka::ShareFetchRequest>(second, kShareVersion)).at(0));
  EXPECT_THAT(got, testing::UnorderedElementsAreArray(delivered(0, 1)));
}

TEST_F(QueueRequestsTest, AMemberWaitsWhileItsAcknowledgementIsNotCommittedYet) {
  produce(1);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  PartitionHost& at = host();
  const Index before = at.partition().applied();
  kafka::ShareFetchRequest request = a.fetch_and(1, 0, 0);
  request.max_wait_ms = 5'000;
  const auto asked = a.client().send(request, kShareVersion);
  ASSERT_TRUE(world.wait([&] { return at.replica()->core().last_index() > before; }));
  at.produce(batch_of({"x"}), INT64_MAX, [](const ProduceResult&) {});
  EXPECT_EQ(at.partition().applied(), before);
  EXPECT_EQ(at.replica()->core().last_index(), before + 3)
      << "the acknowledgement, the batch and its acquisition";
  EXPECT_EQ(ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(asked, kShareVersion)),
            delivered(1, 1));
}

// The refusal ends the request. A record that comes at that moment is in its answer, or stays available.
TEST_F(QueueRequestsTest, ARequestThatEndsEarlyLeavesNoRecordLocked) {
  ShareClient a = member("a");
  EXPECT_THAT(a.get(a.fetch()), IsEmpty());
  for (std::int64_t offset = 0; offset < 200; ++offset) {
    kafka::ShareFetchRequest request = a.fetch_and(1, 1'000, 1'000);
    request.max_wait_ms = 5'000;
    const auto asked = a.client().send(request, kShareVersion);
    world.sim().run_for(offset * 10);
    host().produce(batch_of({"x"}), INT64_MAX, [](const ProduceResult&) {});
    auto got = ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(asked, kShareVersion));
    if (got.empty()) got = a.get(a.fetch(1, 1'000));
    ASSERT_EQ(got, delivered(offset, offset));
    ASSERT_EQ(a.acknowledge(1, offset, offset), ErrorCode::kNone);
  }
}

TEST_F(QueueRequestsTest, AMemberThatWaitsForCommittedRecordsGetsNoneOfAnOpenTransaction) {
  set("share.isolation.level", "read_committed");
  host().tell({.kind = TransactionEvent::Kind::kBegin, .producer = ProducerId(1), .number = 1}, [](bool) {});
  ShareClient a = member("a");
  const auto asked = a.client().send(a.fetch(5, 3'000), kShareVersion);
  run(1);
  host().produce(batch_from(std::vector{record("open")}, {ProducerId(1), 0, 0}, kTransactionalBatch),
                 INT64_MAX, [](const ProduceResult& result) { EXPECT_EQ(result.error, ErrorCode::kNone); });
  run(1);
  send({record("behind it")});
  EXPECT_THAT(ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(asked, kShareVersion)),
              IsEmpty());
}

TEST_F(QueueRequestsTest, AMemberThatDiesWhileItWaitsTakesNoRecord) {
  ShareClient a = member("a");
  a.client().send(a.fetch(1, 5'000), kShareVersion);
  run(1);
  a.client().close();
  run(1);
  produce(1);
  run(1);
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch()), delivered(0, 0));
}

}  // namespace
}  // namespace kontiki::broker
