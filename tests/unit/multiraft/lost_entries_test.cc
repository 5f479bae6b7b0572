// A member has lost acknowledged entries, and its disk does not show it.
#include "multiraft/loss/contradicted_copy.h"
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/shard_parts.h"
#include "sim/disk_copy.h"
#include "unit/multiraft/world.h"

namespace kontiki::multiraft::test {
namespace {

class ForgottenEntries : public testing::Test {
 protected:
  // The follower's copy lacks the last two of three entries with data.
  explicit ForgottenEntries(std::vector<int> ids = {7, 11, 42}) : world(1, std::move(ids), 1) {
    world.start_all({kLog});
    leader = world.wait_for_leader(kLog);
    follower = leader == 7 ? 11 : 7;
    commit(1);
    older = sim::copy_of(world.machine_of(follower).disk());
    commit(2);
    commit(3);
  }
  void commit(std::uint64_t count) {
    EXPECT_TRUE(world.propose(leader, kLog, std::to_string(count)) && world.wait_for_count(kLog, count));
    world.simulation.run_for(100'000);
  }
  // Returns whether the follower was in doubt before it had all entries again.
  bool doubts_after_restart(bool goes_back, bool accepts = false) {
    world.crash(follower);
    if (goes_back) sim::put_back(world.machine_of(follower).disk(), older);
    world.restart(follower);
    if (accepts) shard().accept_old_copy([] {});
    EXPECT_TRUE(world.wait_for_count(kLog, 3));
    commit(4);
    world.simulation.run_for(sim::kSecond);
    EXPECT_FALSE(replica().core().in_doubt());
    return replica().core().hard_state().doubt.token != 0;
  }

  Shard& shard() { return world.host(follower).node->shard(0); }
  Replica& replica() { return *world.host(follower).replicas.at(kLog); }
  Entry last_entry() { return shard().parts().store->read(kLog, Index(4), Index(4), 1).value().front(); }
  // Returns whether the append stops the follower, which then still has its last entry.
  bool is_stopped_by(Term term, Term prev_term, const Entry& entry) {
    const Entry before = last_entry();
    raft::AppendRequest request;
    request.prev_index = entry.header.index - 1;
    request.prev_term = prev_term;
    request.count = 1;
    request.runs = {{entry.header.term, entry.header.index}};
    shard().parts().loop.receive({{kLog, {NodeId(leader), NodeId(follower), term, request}, {entry}}});
    EXPECT_EQ(last_entry(), before);
    return is_contradicted(replica());
  }

  World world;
  int leader = 0;
  int follower = 0;
  sim::DiskCopy older;
};

TEST_F(ForgottenEntries, TheLeaderRemembersThem) {
  EXPECT_TRUE(doubts_after_restart(true));
}

TEST_F(ForgottenEntries, AnOrdinaryRestartCausesNoDoubt) {
  EXPECT_FALSE(doubts_after_restart(false));
}

TEST_F(ForgottenEntries, AnAcceptedOldCopyCausesNoDoubt) {
  EXPECT_FALSE(doubts_after_restart(true, true));
}

class ForgottenEntriesOfTwo : public ForgottenEntries {
 protected:
  ForgottenEntriesOfTwo() : ForgottenEntries({7, 11}) {}
};

TEST_F(ForgottenEntriesOfTwo, ComeAgainWithoutADoubtThatNobodyCouldSettle) {
  EXPECT_FALSE(doubts_after_restart(true));
}

TEST_F(ForgottenEntries, AreNotOverwrittenByALaterLeader) {
  Entry other = last_entry();
  const Term term = std::exchange(other.header.term, Term(9));
  EXPECT_TRUE(is_stopped_by(Term(9), term, other));
  EXPECT_EQ(shard().findings().all().size(), 1U);
}

TEST_F(ForgottenEntries, AreNotDeniedByAProbe) {
  Entry next = last_entry();
  next.header = {.index = Index(5), .term = Term(9), .base_offset = Offset(3)};
  EXPECT_TRUE(is_stopped_by(Term(9), Term(9), next));
}

TEST_F(ForgottenEntries, AreNotDeniedByASnapshot) {
  SnapshotTransfer offer;
  offer.log_id = kLog;
  offer.from = NodeId(leader);
  offer.to = NodeId(follower);
  offer.term = Term(9);
  offer.start = {Index(4), Term(9), Offset(3)};
  shard().parts().transfers.receive(offer);
  EXPECT_TRUE(is_contradicted(replica()));
}

TEST_F(ForgottenEntries, AreNotExpectedOfAnOutdatedLeader) {
  Entry other = last_entry();
  const Term term = other.header.term;
  EXPECT_FALSE(is_stopped_by(Term(10), term, other));
  other.header.term = Term(9);
  EXPECT_FALSE(is_stopped_by(Term(9), term, other));
}

TEST_F(ForgottenEntries, AreToldFromOtherEntriesOfTheirTerm) {
  Entry other = last_entry();
  ++other.header.max_timestamp;
  EXPECT_TRUE(is_stopped_by(replica().term(), replica().term(), other));
}

TEST_F(ForgottenEntries, AreNotFollowedByAnotherOffset) {
  Entry next = last_entry();
  ++next.header.index;
  EXPECT_TRUE(is_stopped_by(replica().term(), replica().term(), next));
}

}  // namespace
}  // namespace kontiki::multiraft::test
