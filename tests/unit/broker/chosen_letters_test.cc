// Dead letters with their workers' reasons: they are chosen by offset, count their redrives, and never loop.

#include "broker/queue/moves/moved_batch.h"
#include "kafka/dead_letter.h"
#include "kafka/messages/describe_share_records.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "queue_fixture.h"
#include "share/acknowledgement.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

class ChosenLettersTest : public QueuesTest {
 protected:
  ChosenLettersTest() { use_dead_letters(); }

  void reject(std::int64_t first, std::int64_t last) {
    ShareClient worker = member(fmt::format("worker-{}", first));
    EXPECT_EQ(worker.get(worker.fetch()), delivered(first, last));
    EXPECT_EQ(worker.acknowledge(3, first, last), ErrorCode::kNone);
    run(1);
  }
  void bury(std::string_view values) {
    std::vector<NewRecord> records;
    for (const char value : values) records.push_back(record(std::string(1, value)));
    send(records);
    reject(0, std::ssize(values) - 1);
  }
  TestClient at_letters() {
    EXPECT_TRUE(world.wait_leader(kOut, 0));
    return world.client(*world.leader(kOut, 0));
  }
  std::int64_t redrive(std::vector<std::int64_t> offsets = {}, bool drops = false) {
    const kafka::RedriveDeadLettersRequest request{
        .topic = kOut, .drops = drops, .target_topic = "", .offsets = std::move(offsets)};
    const auto answer = at_letters().call(request, 0);
    EXPECT_EQ(answer.error_code, ErrorCode::kNone) << answer.error_message;
    return answer.count;
  }
  // The count of the letters that are not done, and the open ones.
  std::string open() {
    kafka::DescribeShareRecordsRequest request;
    request.group_id = kafka::redrive_group(kOut);
    request.topics.push_back({kOut, {0}});
    request.open_from = 0;
    const auto answer = at_letters().call(request, 0).topics.at(0).partitions.at(0);
    std::string text = fmt::format("{}:", answer.lag);
    for (const auto& one : answer.open) text += fmt::format(" {}-{}", one.first_offset, one.last_offset);
    return text;
  }
  // As the leader would propose it.
  void change(const char* topic, const std::string& group, share::Part part) {
    const share::Change made{
        .group = group, .start = {}, .lock = {"worker", 600'000}, .parts = {std::move(part)}};
    const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = partition::encode(made)};
    EXPECT_TRUE(host(topic).replica()->propose({&proposal, 1}));
    run(1);
  }
};

TEST_F(ChosenLettersTest, AReasonOutlastsTheLeaders) {
  send({record("a")});
  ShareClient worker = member("a");
  EXPECT_EQ(worker.get(worker.fetch()), delivered(0, 0));
  delete_out();
  change("t", "g",
         share::archived(Offset(0), Offset(0), 1, share::Cause::kRejected, {.has_dead_letters = true},
                         "no such user"));
  partition::Partition restored;
  EXPECT_TRUE(restored.restore(host().partition().snapshot().bytes()));
  EXPECT_TRUE(restored.same_state(host().partition()));
  restart_all();
  create_out();
  run(3);
  EXPECT_THAT(moved(), ElementsAre(HasSubstr("message=rejected __dlq.errors.reason=no such user")));
}

TEST_F(ChosenLettersTest, ChosenLettersGoBackOnceAndTheOthersStay) {
  bury("abcdef");
  EXPECT_EQ(redrive({1, 3}), 2);
  EXPECT_EQ(redrive({3, 4}, true), 1);
  EXPECT_EQ(open(), "3: 0-0 2-2 5-5");
  restart_all();
  EXPECT_EQ(redrive({1}), 0);
  EXPECT_EQ(redrive(), 3);
  EXPECT_EQ(open(), "0:");
  EXPECT_THAT(moved("t"), ElementsAre("a", "b", "c", "d", "e", "f", again("b"), again("d"), again("a"),
                                      again("c"), again("f")));
}

TEST_F(ChosenLettersTest, AJobCountsItsRedrives) {
  send({record("a")});
  for (std::int64_t offset = 0; offset < 2; ++offset) {
    reject(offset, offset);
    EXPECT_EQ(redrive(), 1);
  }
  EXPECT_THAT(moved("t"), ElementsAre("a", again("a"), again("a", 2)));
  EXPECT_THAT(moved().back(), HasSubstr("a __dlq.redrives=1 __dlq.errors.topic=t"));
}

TEST_F(ChosenLettersTest, AJobThatOnlyFitsCompressedGoesBack) {
  set_topic("max.message.bytes", "2000");
  const Slice large = batch_from(std::vector{record(std::string(100'000, 'x'))});
  EXPECT_EQ(try_send(kafka::compressed(large, Codec::kLz4)).error_code, ErrorCode::kNone);
  reject(0, 0);
  EXPECT_EQ(redrive(), 1);
  EXPECT_THAT(moved("t"), SizeIs(2));
}

TEST_F(ChosenLettersTest, ARedriveFromAQueueSkipsWhatItsWorkersHaveOrHold) {
  set_topic("queue.enable", "true", kOut);
  bury("abcd");
  change(kOut, kOut, {Offset(0), Offset(0), share::State::kAcquired, 1});
  change(kOut, kOut, {Offset(2), Offset(2), share::State::kFinished});
  restart_all();  // the leader decides on what it has proposed itself
  EXPECT_EQ(open(), "3: 1-1 3-3");
  EXPECT_EQ(redrive(), 2);
  EXPECT_EQ(open(), "1:");
  EXPECT_THAT(moved("t"), ElementsAre("a", "b", "c", "d", again("b"), again("d")));
}

TEST_F(ChosenLettersTest, AGroupThatReadsItsOwnLettersMakesNoMore) {
  set_topic("errors.deadletterqueue.group.enable", "true");
  const metadata::SetGroupConfigs own{
      .group = "g", .set = {{"errors.deadletterqueue.topic.name", "t"}}, .remove = {}};
  EXPECT_TRUE(world.submit(0, own));
  run(1);
  bury("a");
  EXPECT_THAT(moved("t"), ElementsAre("a"));
}

TEST(LetterChainTest, ALetterOfALetterEndsAfterEight) {
  for (const bool copies : {false, true}) {
    partition::MovePlan plan;
    plan.group = "g";
    plan.copies_records = copies;
    plan.letters = {{Offset(0), Offset(0), share::State::kArchiving, 1, share::Cause::kRejected}};
    std::optional<Slice> batch = batch_of({"job"});
    int letters = -1;
    for (; batch && letters < 100; ++letters) {
      MovedBatch next(plan, {"dlq.a", 0}, {}, 1000, 1u << 20, true);
      next.take(*RecordBatchView::parse(batch->bytes()));
      batch = std::move(next).build(partition::move_stamp(LogId(5), 1));
    }
    EXPECT_EQ(letters, 8) << copies;
  }
}

}  // namespace
}  // namespace kontiki::broker
