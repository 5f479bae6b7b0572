// A trim or a purge takes no record whose dead letter has yet to be written.

#include "broker/queue/share_host.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

#include <optional>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::IsEmpty;

class DeletedLettersTest : public QueuesTest {
 protected:
  // The record "a" is accepted. "b" is dead, and the topic for its letter is missing. "c" is ready.
  void strand_a_letter() {
    use_dead_letters();
    delete_out();
    send({record("a"), record("b"), record("c")});
    ShareClient worker = member("a");
    EXPECT_EQ(worker.get(worker.fetch(1)), delivered(0, 0));
    EXPECT_EQ(worker.acknowledge(1, 0, 0), ErrorCode::kNone);
    EXPECT_EQ(worker.get(worker.fetch(1)), delivered(1, 1));
    EXPECT_EQ(worker.acknowledge(3, 1, 1), ErrorCode::kNone);
  }
  void purge(std::int64_t seconds) {
    purged.reset();
    host().delete_records(PartitionHost::kAllRecords, world.sim().now_us() + seconds * kSecond,
                          [this](ErrorCode error, Offset) { purged = error; });
  }

  std::optional<ErrorCode> purged;
};

TEST_F(DeletedLettersTest, APurgeWaitsForALetterAndHandsOutNothingMeanwhile) {
  strand_a_letter();
  purge(60);
  ShareClient worker = member("b");
  EXPECT_THAT(worker.get(worker.fetch(1, 1'000)), IsEmpty());
  EXPECT_EQ(purged, std::nullopt);
  EXPECT_EQ(host().log_start(), Offset(1));
  create_out();
  run(3);
  EXPECT_EQ(purged, ErrorCode::kNone);
  EXPECT_EQ(host().log_start(), Offset(3));
  EXPECT_THAT(moved(), ElementsAre(letter("b", 1, 1, "rejected")));
}

TEST_F(DeletedLettersTest, APurgeThatTimesOutLeavesTheLetterAndTheJobsBehindIt) {
  strand_a_letter();
  purge(1);
  run(2);
  EXPECT_EQ(purged, ErrorCode::kRequestTimedOut);
  ShareClient worker = member("b");
  EXPECT_EQ(worker.get(worker.fetch(1)), delivered(2, 2));
  restart_all();
  create_out();
  run(3);
  EXPECT_THAT(moved(), ElementsAre(letter("b", 1, 1, "rejected")));
}

TEST_F(DeletedLettersTest, AJobDoesNotDieWhileItsPurgeIsCommitted) {
  use_dead_letters();
  send({record("a")});
  ShareClient worker = member("a");
  EXPECT_EQ(worker.get(worker.fetch(1)), delivered(0, 0));
  const std::string holder = host().share()->window("g")->held().begin()->first;
  purge(10);
  std::vector<share::Ruling> rulings;
  host().share()->rule("g",
                       {.member = holder, .kind = share::VerdictKind::kReject, .records = {{Offset(0), 1}}},
                       [&](ErrorCode, std::vector<share::Ruling> given) { rulings = std::move(given); });
  run(3);
  EXPECT_EQ(purged, ErrorCode::kNone);
  EXPECT_THAT(rulings, ElementsAre(share::Ruling::kClosed));
  EXPECT_THAT(moved(), IsEmpty());
}

}  // namespace
}  // namespace kontiki::broker
