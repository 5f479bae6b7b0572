// Delayed records with due times in no order: the moves read each batch a few times, and memory is bounded.

#include "broker/queue/moves/read_ahead.h"

#include "base/prng.h"
#include "broker/queue/moves/read_ahead_budget.h"
#include "broker/replicas/partition_host.h"
#include "kafka/compression.h"
#include "share_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class MixedDueTimesTest : public ShareGroupsTest {
 protected:
  MixedDueTimesTest() : ShareGroupsTest({.small_wal = true}) {}

  // Each value begins with the record's due time. The result is the size of the batches.
  std::size_t send_mixed(std::int64_t first_due_ms, std::vector<std::string>& values) {
    Prng prng(1);
    std::size_t bytes = 0;
    for (int batch = 0; batch < 20; ++batch) {
      std::vector<NewRecord> records;
      for (int i = 0; i < 500; ++i) {
        const std::string due = std::to_string(first_due_ms + static_cast<std::int64_t>(prng.below(1'000)));
        values.push_back(fmt::format("{} {:0200}", due, values.size()));
        records.emplace_back(sim::SimClock::kWallStartMs, std::nullopt, as_bytes(values.back()))
            .add({"x-opt-delivery-time", as_bytes(due)});
      }
      const Slice made = batch_from(records);
      bytes += made.size();
      EXPECT_EQ(only(world.client(0).call(produce_of("t", 0, made), kProduceVersion)).error_code,
                kafka::ErrorCode::kNone);
    }
    return bytes;
  }
  std::vector<std::string> delivered_values() {
    std::vector<std::string> values;
    const auto entries = world.host(0, "out", 0)->replica()->read_from_offset(Offset(0), 64u << 20);
    for (const Entry& entry : entries.value())
      RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
        values.emplace_back(as_text(*record.value));
        return true;
      });
    return values;
  }
};

TEST_F(MixedDueTimesTest, MovesReadTheLogAFewTimesAndKeepTheOrder) {
  world.create_topic("out", 1, 1, {{"max.message.bytes", "20000"}, {"retention.ms", "-1"}});
  const Uuid topic = world.broker(0).shard(0).cluster().topic("t")->id;
  ASSERT_TRUE(world.submit(0, metadata::SetTopicConfigs{topic, {{"delivery.topic", "out"}}, {}}));
  std::vector<std::string> values;
  const std::size_t bytes =
      send_mixed(sim::SimClock::kWallStartMs + world.sim().now_us() / 1000 + 30'000, values);
  world.sim().run_for(20 * kSecond);

  const std::uint64_t read_before = world.node(0).disk().counters().bytes_read;
  ASSERT_TRUE(world.wait(
      [&] { return world.host(0, "out", 0)->partition().high_watermark().value == std::ssize(values); }));
  EXPECT_THAT(world.node(0).disk().counters().bytes_read - read_before,
              testing::AllOf(testing::Gt(bytes / 2), testing::Lt(10 * bytes)));
  std::ranges::sort(values);
  EXPECT_TRUE(delivered_values() == values);
  world.sim().run_for(kSecond);
  EXPECT_EQ(world.broker(0).shard(0).read_ahead_budget().bytes, 0u);
}

TEST(ReadAheadTest, PartitionsShareOneBudget) {
  partition::WaitingRecords waiting;
  for (std::int64_t i = 0; i < 1'000; ++i)
    waiting.insert({.due_ms = i, .offset = Offset(i), .bytes = 100'000});
  ReadAheadBudget budget;
  const auto choose = [&](ReadAhead& ahead, const partition::WaitingRecord& due) {
    ahead.count_read(100u << 20);
    ahead.prepare({&due, 1}, waiting, 1'000);
  };
  ReadAhead second(budget);
  {
    ReadAhead first(budget);
    choose(first, waiting.front());
    choose(second, waiting.front());
    EXPECT_THAT(budget.bytes,
                testing::AllOf(testing::Gt(30u << 20), testing::Le(ReadAheadBudget::kBytesMax)));
    choose(first, waiting.back());
    EXPECT_LE(budget.bytes, ReadAheadBudget::kBytesMax / 2) << "the first leaves half to the second";
    choose(second, waiting.back());
    EXPECT_THAT(budget.bytes,
                testing::AllOf(testing::Gt(30u << 20), testing::Le(ReadAheadBudget::kBytesMax)));
  }
  second.drop_if_used_up({});
  EXPECT_EQ(budget.bytes, 0u);
  EXPECT_EQ(budget.users, 0u);
}

TEST(ReadAheadTest, CopiesTheChosenRecordsOfACompressedBatchOnce) {
  const Slice plain = batch_of({"a", "b", "c"});
  const RecordBatchView view = *RecordBatchView::parse(plain.bytes());
  const Slice packed =
      with_records(view, kafka::compress(Codec::kZstd, view.records())->bytes(), 3, Codec::kZstd);
  const RecordBatchView batch = *RecordBatchView::parse(packed.bytes());
  partition::WaitingRecords waiting;
  waiting.insert({.due_ms = 2, .offset = Offset(0), .bytes = 8});
  waiting.insert({.due_ms = 86'400'000, .offset = Offset(1), .bytes = 8});
  waiting.insert({.due_ms = 1, .offset = Offset(2), .bytes = 8});
  ReadAheadBudget budget;
  ReadAhead ahead(budget);
  ahead.count_read(100u << 20);
  ahead.prepare({&waiting.front(), 1}, waiting, 1);

  EXPECT_GT(ahead.copy_from(batch), 0u);
  EXPECT_EQ(ahead.copy_from(batch), 0u);
  EXPECT_EQ(ahead.take(Offset(2)).value().codec, Codec::kZstd);
  EXPECT_TRUE(ahead.take(Offset(0)));
  EXPECT_FALSE(ahead.take(Offset(0)));
  EXPECT_FALSE(ahead.take(Offset(1))) << "it is due tomorrow";
}

}  // namespace
}  // namespace kontiki::broker
