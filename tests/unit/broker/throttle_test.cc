// Quotas hold for clients that ignore throttle_time_ms, and never for heartbeats and acknowledgements.
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/take_jobs.h"
#include "quota_fixture.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class ThrottleTest : public QuotaFixture {
 protected:
  static constexpr double kAtOnce = 0.2;  // seconds

  static kafka::HeartbeatRequest heartbeat() {
    kafka::HeartbeatRequest request;
    request.group_id = "others";
    return request;
  }
};

TEST_F(ThrottleTest, AProducerThatNeverPausesGetsItsRate) {
  limit(metadata::kProducerBytes, kRate);
  TestClient client = world.client(0);
  EXPECT_EQ(write(client, 10), 0);
  const double seconds = seconds_of([&] {
    for (int i = 0; i < 111; ++i) client.send(bytes_of(kRate / 10), kProduceVersion);
    client.wait([&] { return client.answers() == 111; });
  });
  EXPECT_NEAR(seconds, 10, 0.3) << "a second was saved up, and the last batch is paid for later";
  EXPECT_NEAR(static_cast<double>(world.broker(0).shard(0).metrics().throttled_us[0] +
                                  world.broker(0).shard(1).metrics().throttled_us[0]) /
                  kSecond,
              10, 0.5);
}

TEST_F(ThrottleTest, AProducerThatPausesAsToldDoesNotWaitAgain) {
  limit(metadata::kProducerBytes, kRate);
  TestClient client = world.client(0);
  const std::int32_t pause_ms = write(client, 4 * kRate);
  EXPECT_NEAR(pause_ms, 3000, 200);
  world.sim().run_for(std::int64_t{pause_ms} * 1000);
  EXPECT_LT(seconds_of([&] { write(client, 10); }), kAtOnce);
}

TEST_F(ThrottleTest, ANewConnectionOnAnyShardInheritsTheDebt) {
  limit(metadata::kProducerBytes, kRate);
  const double seconds = seconds_of([&] {
    for (int i = 0; i < 12; ++i) {
      TestClient client = world.client(0);
      write(client, kRate);
    }
  });
  EXPECT_NEAR(seconds, 10, 0.3);
}

TEST_F(ThrottleTest, ADebtOutlastsTheSweepOfIdleBudgets) {
  limit(metadata::kProducerBytes, kRate, {{"client-id", std::nullopt}});
  fill(1, 9 * kRate);
  world.sim().run_for(6 * kSecond);
  for (const char* other : {"a", "b", "c", "d"}) {
    TestClient client = world.client(0);
    client.send_raw(kafka::join(kafka::encode_request(1, other, bytes_of(kRate), kProduceVersion)));
    EXPECT_LT(seconds_of([&] { client.receive<kafka::ProduceRequest>(1, kProduceVersion); }), kAtOnce)
        << "a default gives each name a budget of its own";
  }
  EXPECT_GT(seconds_of([&] { fill(1, 10); }), 1.2);
}

TEST_F(ThrottleTest, AllClientIdsOfAUserShareItsBudget) {
  limit(metadata::kProducerBytes, kRate, {{"user", "ANONYMOUS"}});
  TestClient other = world.client(0);
  other.send_raw(kafka::join(kafka::encode_request(1, "other", bytes_of(3 * kRate), kProduceVersion)));
  other.receive<kafka::ProduceRequest>(1, kProduceVersion);
  EXPECT_NEAR(seconds_of([&] { fill(1, 10); }), 2, 0.3);
}

TEST_F(ThrottleTest, AWaitEndsWhenTheQuotaIsRaisedOrRemoved) {
  TestClient client = world.client(0);
  for (const double next : {1e9, 0.0}) {
    limit(metadata::kProducerBytes, 10);
    write(client, kRate);
    const std::int32_t id = client.send(bytes_of(10), kProduceVersion);
    EXPECT_FALSE(client.try_receive<kafka::ProduceRequest>(id, kProduceVersion, 5 * kSecond));
    limit(metadata::kProducerBytes, next);
    EXPECT_TRUE(client.try_receive<kafka::ProduceRequest>(id, kProduceVersion, 2 * kSecond));
  }
}

TEST_F(ThrottleTest, WaitingBatchesTakeNoMemoryAndOutlastTheirProducer) {
  limit(metadata::kProducerBytes, kRate);
  fill(1, 3 * kRate);
  TestClient client = world.client(0);
  client.call(heartbeat(), 3);
  client.send(bytes_of(1000, 0), kProduceVersion);
  world.sim().run_for(kSecond);
  for (const std::size_t shard : {0U, 1U})
    EXPECT_EQ(world.broker(0).shard(shard).collect().request_bytes_in_service, 0U);
  client.close();
  world.sim().run_for(2 * kSecond);
  EXPECT_EQ(only(world.client(0).call(fetch_of("t", 0, 0), kFetchVersion)).high_watermark, 2);
}

TEST_F(ThrottleTest, AConsumerGetsItsRateAndKeepsItsSession) {
  fill(12, kRate);
  limit(metadata::kConsumerBytes, kRate);
  TestClient client = world.client(0);
  std::int64_t next = 0;
  int denied = 0;
  std::int32_t session = 0;
  const double seconds = seconds_of([&] {
    for (std::int32_t epoch = 0; next < 12 && epoch < 100; ++epoch) {
      auto request = fetch_of("t", 0, next, 300);
      request.session_id = session;
      request.session_epoch = epoch;
      const auto response = client.call(request, kFetchVersion);
      ASSERT_EQ(response.error_code, kafka::ErrorCode::kNone);
      session = response.session_id;
      if (response.responses.empty()) {
        EXPECT_GT(response.throttle_time_ms, 0);
        ++denied;
      } else {
        next += std::ssize(records_of(only(response)));
      }
    }
  });
  EXPECT_NEAR(seconds, 10, 0.3);
  EXPECT_NEAR(denied, 30, 5) << "each has waited for its max_wait_ms";
}

TEST_F(ThrottleTest, AHeartbeatPassesAFetchThatWaitsAndAProducerInDebt) {
  limit(metadata::kConsumerBytes, 1000);
  limit(metadata::kProducerBytes, 1000);
  TestClient client = world.client(0);
  write(client, kRate);
  EXPECT_EQ(values_of(only(client.call(fetch_of("t", 0, 0), kFetchVersion))).size(), 1U);
  const std::int32_t fetch = client.send(fetch_of("t", 0, 0, 20'000), kFetchVersion);
  world.sim().run_for(kSecond);
  EXPECT_EQ(client.answers(), 0U);
  const double seconds = seconds_of([&] {
    const std::int32_t beat = client.send(heartbeat(), 3);
    EXPECT_TRUE(client.receive<kafka::FetchRequest>(fetch, kFetchVersion).responses.empty());
    EXPECT_EQ(client.receive<kafka::HeartbeatRequest>(beat, 3).throttle_time_ms, 0);
  });
  EXPECT_LT(seconds, kAtOnce);
}

TEST_F(ThrottleTest, AWorkerInDebtAcknowledgesAtOnceAndLocksNothing) {
  fill(3, 3 * kRate);
  limit(metadata::kConsumerBytes, kRate);
  ShareClient worker = member("w");
  EXPECT_EQ(worker.get(worker.fetch(500, 1000)), delivered(0, 0));
  auto acknowledging = worker.fetch_and(1, 0, 0);
  acknowledging.max_wait_ms = 5000;
  const double seconds = seconds_of([&] {
    const auto response = worker.client().call(acknowledging, kShareVersion);
    EXPECT_EQ(response.throttle_time_ms, 0);
    EXPECT_EQ(response.responses.at(0).partitions.at(0).acknowledge_error_code, kafka::ErrorCode::kNone);
    EXPECT_TRUE(ShareClient::offsets_of(response).empty());
  });
  EXPECT_LT(seconds, kAtOnce);
  EXPECT_NEAR(seconds_of([&] { EXPECT_EQ(worker.get(worker.fetch(500, 5000)), delivered(1, 1)); }), 2, 0.3);
}

TEST_F(ThrottleTest, ATakeInDebtGetsNoJobAndLearnsThatThereAreSome) {
  fill(2, 5 * kRate);
  limit(metadata::kConsumerBytes, kRate);
  kafka::TakeJobsRequest take{.group_id = "g",
                              .topic_id = world.broker(0).shard(0).cluster().topic("t")->id,
                              .partitions = {0},
                              .member_id = "m~1",
                              .max_wait_ms = 1000};
  EXPECT_EQ(world.client(0).call(take, 0).partitions.size(), 1U);
  const auto denied = world.client(0).call(take, 0);
  EXPECT_TRUE(denied.partitions.empty());
  EXPECT_TRUE(denied.has_jobs);
  take.max_wait_ms = 4000;
  EXPECT_EQ(world.client(0).call(take, 0).partitions.size(), 1U);
}

TEST_F(ThrottleTest, MixedRequestsAreAnsweredInOrderWhileQuotasChange) {
  Prng prng(1);
  std::deque<TestClient> clients;
  std::vector<std::size_t> sent(4);
  for (std::size_t i = 0; i < sent.size(); ++i) clients.emplace_back(world.sim(), World::name(0), 9092);
  for (int step = 0; step < 400; ++step) {
    const std::size_t one = prng.below(sent.size());
    const std::uint64_t lot = prng.below(4);
    if (lot == 0) clients[one].send(bytes_of(prng.below(3000)), kProduceVersion);
    if (lot == 1) clients[one].send(fetch_of("t", 0, 0, 200), kFetchVersion);
    if (lot == 2) clients[one].send(kafka::MetadataRequest(), 9);
    if (lot == 3) clients[one].send(heartbeat(), 3);
    ++sent[one];
    world.sim().run_for(static_cast<std::int64_t>(prng.below(kSecond / 10)));
    const metadata::QuotaKind kind = metadata::kQuotaKinds[prng.below(3)];
    if (step % 10 == 0) limit(kind, prng.below(2) == 0 ? 0 : kind == metadata::kRequestTime ? 0.01 : 2000);
    if (step % 50 == 0) {
      TestClient leaving = world.client(0);
      leaving.send(fetch_of("t", 0, 0, 200), kFetchVersion);
      world.sim().run_for(kSecond / 100);
    }
  }
  for (std::size_t i = 0; i < sent.size(); ++i) {
    ASSERT_TRUE(clients[i].wait([&] { return clients[i].answers() == sent[i]; }, 300 * kSecond));
    for (std::size_t answer = 0; answer < sent[i]; ++answer) {
      Slice body;
      EXPECT_EQ(
          kafka::parse_response_header(clients[i].frame(answer), kafka::ApiKey::kHeartbeat, 0, body).value(),
          static_cast<std::int32_t>(answer + 1));
    }
  }
  for (const std::size_t shard : {0U, 1U})
    EXPECT_EQ(world.broker(0).shard(shard).collect().request_bytes_in_service, 0U);
}

// The simulator's clock stands still during a request, so each costs only the 20 microseconds for its socket.
TEST_F(ThrottleTest, RequestTimeSlowsAllButUrgentRequests) {
  limit(metadata::kRequestTime, 0.01);
  TestClient client = world.client(0);
  const kafka::MetadataRequest request;
  EXPECT_NEAR(seconds_of([&] {
                for (int i = 0; i < 56; ++i) client.call(request, 9);
              }),
              10, 0.5);
  for (int i = 0; i < 20; ++i) EXPECT_LT(seconds_of([&] { client.call(heartbeat(), 3); }), kAtOnce / 2);
  EXPECT_NEAR(seconds_of([&] { client.call(request, 9); }), 1, 0.1) << "a second at most";
}

}  // namespace
}  // namespace kontiki::broker
