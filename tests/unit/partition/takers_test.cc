// The takers of locks in the log and in the snapshot.
#include "replica.h"

namespace kontiki::partition {
namespace {

class TakersTest : public testing::Test {
 protected:
  TakersTest() {
    replica.elect(Term(2));
    replica.produce(Batch{.count = 9});
    replica.propose(share::Change{"g", share::Change::Kind::kBegin, Offset(0), {}, {}});
    replica.commit();
  }
  // Returns the number of the command.
  int put(std::int64_t job, share::State state, share::Lock lock) {
    const share::Change change{
        "g", share::Change::Kind::kParts, {}, std::move(lock), {{Offset(job), Offset(job), state, 1}}};
    replica.propose(change);
    replica.commit();
    return encode(change).text()[1];
  }
  int version() const { return replica.partition.snapshot().text()[4]; }
  Taker restored_taker(std::int64_t job) const {
    Replica other;
    EXPECT_TRUE(other.partition.restore(replica.partition.snapshot().bytes()).has_value());
    EXPECT_TRUE(other.partition.same_state(replica.partition));
    const share::Window& window = *other.partition.share_groups().find("g");
    EXPECT_EQ(window.broken_invariant(), "");
    return window.find(Offset(job))->second.holder->taker;
  }

  const Taker spared{Taker::Kind::kHttp, true, false, "mail"};
  Replica replica;
};

TEST_F(TakersTest, AnEncodedTakerNeedsNoNewFormat) {
  EXPECT_EQ(put(0, share::State::kAcquired, share::Lock::of("http-s1~mail", spared, 5)), 4);
  EXPECT_EQ(version(), 3);
  EXPECT_EQ(restored_taker(0), spared);
}

TEST_F(TakersTest, StatedTakersAreSavedWhileTheirLocksLast) {
  put(0, share::State::kAcquired, {"http-s1~mail", 5});
  EXPECT_EQ(put(1, share::State::kAcquired, share::Lock::of("http-2", spared, 5)), 13);
  EXPECT_EQ(put(2, share::State::kAcquired, share::Lock::of("http-s3~mail", Taker(), 5)), 13);
  EXPECT_EQ(version(), 18);
  EXPECT_EQ(restored_taker(0), spared);
  EXPECT_EQ(restored_taker(1), spared);
  EXPECT_EQ(restored_taker(2), Taker()) << "the id of a share consumer says nothing";
  for (const std::int64_t job : {1, 2}) put(job, share::State::kAvailable, {});
  EXPECT_EQ(version(), 3);
}

TEST_F(TakersTest, ARenewalKeepsTheTaker) {
  put(0, share::State::kAcquired, share::Lock::of("a~b", Taker(), 5));
  put(0, share::State::kAcquired, {"a~b", 6});
  EXPECT_EQ(restored_taker(0), Taker());
}

}  // namespace
}  // namespace kontiki::partition
