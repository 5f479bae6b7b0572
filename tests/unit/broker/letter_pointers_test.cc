// Dead letters that only point to their records.

#include "kafka/messages/redrive_dead_letters.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;

class LetterPointersTest : public QueuesTest {
 protected:
  // As Kafka and older versions write it.
  NewRecord letter_without_id(std::int64_t offset) {
    NewRecord made(now_ms(), std::nullopt, std::nullopt);
    made.add({"__dlq.errors.topic", as_bytes("t")});
    made.add({"__dlq.errors.partition", as_bytes("0")});
    made.add({"__dlq.errors.offset", as_bytes(std::to_string(offset))});
    return made;
  }
  void write_as_client(const std::vector<NewRecord>& letters) {
    host(kOut).produce(batch_from(letters), INT64_MAX,
                       [](const ProduceResult& result) { EXPECT_EQ(result.error, ErrorCode::kNone); });
    run(1);
  }
  void create_origin_again(const std::vector<NewRecord>& records) {
    EXPECT_TRUE(world.submit(0, metadata::DeleteTopic{world.broker(0).shard(0).cluster().topic("t")->id}));
    run(1);
    world.create_topic("t", 1, 3);
    send(records);
  }
  std::pair<ErrorCode, std::int64_t> send_back(std::int32_t count_max = -1) {
    EXPECT_TRUE(world.wait_leader(kOut, 0));
    const auto answer =
        world.client(*world.leader(kOut, 0))
            .call(kafka::RedriveDeadLettersRequest{.topic = kOut, .count_max = count_max, .target_topic = ""},
                  0);
    return {answer.error_code, answer.count};
  }
  static std::pair<ErrorCode, std::int64_t> sent(std::int64_t count) { return {ErrorCode::kNone, count}; }
  static std::pair<ErrorCode, std::int64_t> refused_after(std::int64_t count) {
    return {ErrorCode::kResourceNotFound, count};
  }
};

TEST_F(LetterPointersTest, ALetterIsRefusedOnceItsTopicIsAnotherOne) {
  set("errors.deadletterqueue.topic.name", kOut);
  set("errors.deadletterqueue.copy.record.enable", "false");
  const NewRecord older_than_the_letter = record("payment");
  send({record("a")});
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  EXPECT_EQ(a.acknowledge(3, 0, 0), ErrorCode::kNone);
  run(1);
  create_origin_again({older_than_the_letter});
  EXPECT_EQ(send_back(), refused_after(0));
  EXPECT_THAT(moved("t"), ElementsAre("payment"));
}

TEST_F(LetterPointersTest, TheStampTellsTheTopicOfAnOlderBrokersLetter) {
  const NewRecord older_than_the_letter = record("payment");
  const NewRecord from_a_clock_ahead(now_ms() + 60'000, std::nullopt, as_bytes("a"));
  send({from_a_clock_ahead});
  const Slice letters = batch_from(std::vector{letter_without_id(0), letter_without_id(0)},
                                   partition::move_stamp(host().id(), 1));
  host(kOut).take_moved(letters, [](MoveAnswer answer) { EXPECT_EQ(answer.error, ErrorCode::kNone); });
  run(1);
  EXPECT_EQ(send_back(1), sent(1));
  create_origin_again({older_than_the_letter});
  EXPECT_EQ(send_back(), refused_after(0));
  EXPECT_THAT(moved("t"), ElementsAre("payment"));
}

TEST_F(LetterPointersTest, AClientsLetterTakesNoRecordThatIsNewerThanItself) {
  send({record("a")});
  write_as_client({letter_without_id(0), letter_without_id(1)});
  send({record("newer")});
  EXPECT_EQ(send_back(), refused_after(1));
  EXPECT_THAT(moved("t"), ElementsAre("a", "newer", "a"));
}

// They lie in any order, one twice and one behind the end, and together they are more than one fetch brings.
TEST_F(LetterPointersTest, ManyOriginalsComeFromAnotherBrokerInFewFetches) {
  constexpr std::int64_t kSmall = 600;
  std::vector<NewRecord> originals, letters;
  for (const char large : {'x', 'y', 'z'}) send({record(std::string(600'000, large))});
  for (std::int64_t i = 0; i < kSmall; ++i) originals.push_back(record(std::to_string(i)));
  send(originals);
  for (std::int64_t i = kSmall - 1; i >= 0; --i) letters.push_back(letter_without_id(3 + i));
  for (const std::int64_t offset : {1, 3, 0, 2, 5'000}) letters.push_back(letter_without_id(offset));
  write_as_client(letters);
  host(kOut).replica()->transfer_leader(World::node_id(other_than(leader())));
  run(1);
  ASSERT_NE(*world.leader(kOut, 0), leader());

  // A fetch for each letter would take 600 round trips between the brokers, and as many to confirm the leader.
  const std::int64_t before_us = world.sim().now_us();
  EXPECT_EQ(send_back(kSmall), sent(kSmall));
  EXPECT_LT(world.sim().now_us() - before_us, kSecond / 10);
  EXPECT_EQ(send_back(), refused_after(4));
  std::vector<std::string> expected, back;
  for (std::int64_t i = kSmall - 1; i >= 0; --i) expected.push_back(std::to_string(i));
  expected.insert(expected.end(), {"yyyy", "0", "xxxx", "zzzz"});
  const auto entries = host().replica()->read_from_offset(Offset(3 + kSmall), 8u << 20);
  for (const Entry& entry : entries.value())
    RecordBatchView::validate(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& one) {
      back.emplace_back(as_text(*one.value).substr(0, 4));
      return true;
    });
  EXPECT_EQ(back, expected);
}

}  // namespace
}  // namespace kontiki::broker
