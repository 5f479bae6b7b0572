// Any queue stores one job for each token.

#include "kafka/job_headers.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class AddTokensTest : public QueuesTest {
 protected:
  AddTokensTest() { set_topic("queue.enable", "true"); }
  // Each letter is a job with that token.
  Slice jobs(std::string_view tokens, std::string_view id = {}, ProducerStamp producer = {}) {
    std::vector<NewRecord> records;
    for (const char letter : tokens) {
      const std::string token(1, letter);
      records.push_back(record(token, kafka::kAddTokenHeader, token));
      if (!id.empty()) records.back().add({kafka::kUniqueIdHeader, as_bytes(id)});
    }
    return batch_from(records, producer);
  }
  // The base offset, and each record's offset if some were left out. Repeats have a star.
  std::string sent(const Slice& batch) {
    const auto answer = try_send(batch);
    std::string text = std::to_string(answer.base_offset);
    for (const auto& one : answer.records) text += fmt::format(" {}{}", one.offset, one.is_repeat ? "*" : "");
    return text;
  }
};

TEST_F(AddTokensTest, ATokenGetsItsFirstAnswerForTwoMinutes) {
  PartitionHost& at = host();
  for (int i = 0; i < 2; ++i) at.produce(jobs("a"), INT64_MAX / 2, [](const ProduceResult&) {});
  const Slice batch = kafka::compressed(jobs("babc", {}, {ProducerId(7), 0, 0}), Codec::kGzip);
  EXPECT_EQ(sent(batch), "-1 1 0 1 2");
  restart_all();
  EXPECT_EQ(sent(batch), "-1 1 0 1 2") << "the retry of an idempotent producer";
  EXPECT_THAT(moved("t"), testing::ElementsAre("a", "b", "c")) << "no job keeps its token";
  run(100);
  EXPECT_EQ(sent(jobs("c")), "2 2");
  run(90);
  EXPECT_TRUE(host().partition().uniqueness().is_empty()) << "an idle queue forgets its tokens";
  EXPECT_EQ(sent(jobs("c")), "3");
}

TEST_F(AddTokensTest, TheTokenComesBeforeTheId) {
  set_topic("queue.unique.until", "finished");
  PartitionHost& at = host();
  for (const char* token : {"a", "b"})
    at.produce(jobs(token, "u"), INT64_MAX / 2, [](const ProduceResult&) {});
  EXPECT_EQ(sent(jobs("ab", "u")), "-1 0 0*");
  host().delete_records(PartitionHost::kAllRecords, world.sim().now_us() + kSecond,
                        [](kafka::ErrorCode, Offset) {});
  run(1);
  EXPECT_EQ(sent(jobs("abc", "u")), "-1 0 1 1*");
}

}  // namespace
}  // namespace kontiki::broker
