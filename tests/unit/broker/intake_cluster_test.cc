// The room intake in a cluster: how often a batch is unpacked, waiting for the budget, and the target of a delay.

#include "broker/queue/share_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "model/time_headers.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>
#include <zstd.h>

#include <atomic>

namespace {
std::atomic<int>& zstd_unpackings() {
  static std::atomic<int> count = 0;
  return count;
}
}  // namespace

// This takes the place of libzstd's function, which kafka::decompress calls once for each batch.
extern "C" ZSTD_DStream* ZSTD_createDStream() {
  ++zstd_unpackings();
  return ZSTD_createDCtx();
}

namespace kontiki::broker {
namespace {

class IntakeClusterTest : public QueuesTest {
 protected:
  static Slice zstd_batch(const std::vector<NewRecord>& records) {
    return kafka::compressed(batch_from(records), Codec::kZstd);
  }
};

TEST_F(IntakeClusterTest, AQueuesBatchIsUnpackedOnceOnItsWayToAWorker) {
  for (const char* name : {"queue.enable", "queue.ordered"}) set_topic(name, "true");
  set_topic("queue.unique.ms", "60000");
  ShareClient a = member("a");
  EXPECT_THAT(a.get(a.fetch()), testing::IsEmpty());
  NewRecord late = record("late", kDelay, "86400000");
  late.add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
  const Slice batch =
      zstd_batch({record("a", kafka::kUniqueIdHeader, "1"), record("repeat", kafka::kUniqueIdHeader, "1"),
                  record("soon", kDelay, "20000"), late});
  const int before = zstd_unpackings();
  EXPECT_EQ(try_send(batch).error_code, kafka::ErrorCode::kNone);
  run(1);
  EXPECT_EQ(host().share()->backlog("t").delayed, 2);
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  constexpr int kOfFollowers = 2 * 2;  // each probes the first batch for ids, and then reads them
  EXPECT_EQ(zstd_unpackings() - before, 1 + kOfFollowers);
}

TEST_F(IntakeClusterTest, AQueuesBatchWaitsForTheBudget) {
  set_topic("queue.enable", "true");
  ShardContext& first = world.broker(leader()).shard(0);
  ShardContext& shard = world.broker(leader()).shard(first.shard_of(host().id()));
  shard.unpacking().take(shard.unpacking().left(shard.clock().monotonic_us()));
  const std::int64_t sent_ms = now_ms();
  EXPECT_EQ(try_send(zstd_batch({record("a", kDelay, "soon")})).error_code, kafka::ErrorCode::kInvalidRecord);
  EXPECT_GE(now_ms() - sent_ms, 60) << "the budget takes so long to grow by 16 MiB";
}

TEST_F(IntakeClusterTest, AnExpiredJobDoesNotRunBesideADelayedOne) {
  set_topic("queue.enable", "true");
  NewRecord expired(now_ms() - 600'000, std::nullopt, as_bytes("expired"));
  expired.add({"ttl", as_bytes("60000")});
  send({expired, record("delayed", kDelay, "100")});
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(9, 2'000)), delivered(1, 1));
}

TEST_F(IntakeClusterTest, ADelayedRecordIsCheckedAgainstItsTarget) {
  world.create_topic("target", 1, 3, {{"cleanup.policy", "compact"}, {"record.ttl.enable", "true"}});
  set_topic("delivery.topic", "target");
  const NewRecord without_key(now_ms(), std::nullopt, as_bytes("v"));
  const auto refused = try_send(zstd_batch({record("a"), without_key, record("b", "ttl", "soon")}));
  EXPECT_EQ(refused.error_code, kafka::ErrorCode::kInvalidRecord);
  ASSERT_EQ(refused.record_errors.size(), 2u);
  EXPECT_EQ(refused.record_errors[0].batch_index, 1);
  EXPECT_THAT(refused.error_message.value_or(""), testing::HasSubstr("delivery.topic \"target\""));
  EXPECT_THAT(refused.record_errors[1].batch_index_error_message.value_or(""), testing::HasSubstr("ttl"));
  send({record("good")});
  run(1);
  EXPECT_THAT(moved("target"), testing::ElementsAre("good"));
}

}  // namespace
}  // namespace kontiki::broker
