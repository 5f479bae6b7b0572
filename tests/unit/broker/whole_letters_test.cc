// A dead letter stays whole until somebody handles it.

#include "kafka/messages/redrive_dead_letters.h"
#include "queue_fixture.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class WholeLettersTest : public QueuesTest {
 protected:
  WholeLettersTest() { set("errors.deadletterqueue.topic.name", kOut); }

  void reject_one() {
    send({record("job")});
    ShareClient worker = member(fmt::format("worker-{}", offset_));
    EXPECT_EQ(worker.get(worker.fetch()), delivered(offset_, offset_));
    EXPECT_EQ(worker.acknowledge(3, offset_, offset_), kafka::ErrorCode::kNone);
    ++offset_;
    run(1);
  }
  void expect_letters_from(std::int64_t offset) {
    for (std::size_t i = 0; i < world.size(); ++i)
      EXPECT_EQ(world.host(i, kOut, 0)->log_start(), Offset(offset));
  }

 private:
  std::int64_t offset_ = 0;
};

TEST_F(WholeLettersTest, RetentionTakesOnlyLettersThatAreDone) {
  set_topic("retention.ms", "1000", kOut);
  for (int i = 0; i < 3; ++i) reject_one();
  // Another share group has read them all.
  const share::Change read{
      .group = "audit", .kind = share::Change::Kind::kBegin, .start = Offset(3), .lock = {}, .parts = {}};
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = partition::encode(read)};
  EXPECT_TRUE(host(kOut).replica()->propose({&proposal, 1}));
  run(400);
  expect_letters_from(0);
  const kafka::RedriveDeadLettersRequest drop{
      .topic = kOut, .count_max = 1, .drops = true, .target_topic = ""};
  EXPECT_EQ(world.client(*world.leader(kOut, 0)).call(drop, 0).count, 1);
  run(130);
  expect_letters_from(1);
  set_topic("retention.unfinished", "false", kOut);
  run(130);
  expect_letters_from(3);
}

}  // namespace
}  // namespace kontiki::broker
