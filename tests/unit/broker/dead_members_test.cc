// A member dies while its fetch waits. The partition writes no lock for it.
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class DeadMembersTest : public QueuesTest {
 protected:
  void let_a_waiting_member_die() {
    ShareClient dying = member("dying");
    dying.client().send(dying.fetch(1, 5'000), kShareVersion);
    run(1);
    dying.client().close();
    run(1);
  }
};

TEST_F(DeadMembersTest, ANewRecordIsNotLocked) {
  let_a_waiting_member_die();
  const Index before = host().partition().applied();
  produce(1);
  run(1);
  EXPECT_EQ(host().partition().applied(), before + 1) << "only the batch";
}

TEST_F(DeadMembersTest, AReleasedRecordIsNotLocked) {
  produce(1);
  ShareClient holder = member("holder");
  EXPECT_EQ(holder.get(holder.fetch()), delivered(0, 0));
  let_a_waiting_member_die();
  const Index before = host().partition().applied();
  EXPECT_EQ(holder.acknowledge(2, 0, 0), kafka::ErrorCode::kNone);
  run(1);
  EXPECT_EQ(host().partition().applied(), before + 1) << "only the release";
}

}  // namespace
}  // namespace kontiki::broker
