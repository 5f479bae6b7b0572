// The OffsetKeeper counts its commands while they are under way, and only then.
#include "group/offset_keeper.h"

#include "unit/group/world.h"

namespace kontiki::group {
namespace {

class OffsetKeeperTest : public testing::Test {
 protected:
  static constexpr CommitRequest::Transaction kTransaction{ProducerId(7), 0};

  void commit(const std::string& group) {
    const CommitRequest request{.caller = {.group = group, .member_id = ""},
                                .partitions = {{{"t", 0}, Offset(5)}}};
    keeper.commit(RequestToken(1), request, LiveGroup(), 1000, limits::kCoordinatorBytesMax);
  }
  void tell(TransactionEvent::Kind kind) {
    TransactionEvent event;
    event.kind = kind;
    event.producer = kTransaction.producer;
    event.epoch = kTransaction.epoch;
    event.number = 1;
    keeper.tell(RequestToken(2), event);
  }
  void apply_all() {
    for (Slice& payload : commands.take_proposals()) {
      Entry entry;
      entry.header.index = groups.applied() + 1;
      entry.header.kind = EntryKind::kCommand;
      entry.payload = std::move(payload);
      groups.apply(entry);
      keeper.applied(commands.applied(entry.payload).number);
    }
  }
  void end_lead() {
    commands.refuse_all(Error::kNotCoordinator);
    keeper.end_lead();
  }

  Groups groups;
  FakeTopics topics;
  Config config;
  CommandQueue commands;
  OffsetKeeper keeper{groups, topics, config, commands};
};

TEST_F(OffsetKeeperTest, ACommitCountsFromItsProposalUntilItsDeletion) {
  commands.propose("other", DeleteGroup{"other"});
  commit("g");
  EXPECT_TRUE(keeper.has_offsets("g"));
  EXPECT_FALSE(keeper.has_offsets("other"));
  EXPECT_TRUE(commands.take_answers().empty());
  apply_all();
  EXPECT_TRUE(keeper.has_offsets("g"));
  EXPECT_EQ(commands.take_answers().size(), 1u);
  keeper.remove(RequestToken(3), {"g", {{"t", 0}}}, Topics());
  apply_all();
  EXPECT_FALSE(keeper.has_offsets("g"));
}

TEST_F(OffsetKeeperTest, ACommitOfAnEndedLeadDoesNotCount) {
  commit("lost");
  end_lead();
  EXPECT_EQ(std::get<ListAnswer>(commands.take_answers().at(0).body).error, Error::kNotCoordinator);
  commit("kept");
  apply_all();
  EXPECT_FALSE(keeper.has_offsets("lost"));
  EXPECT_TRUE(keeper.has_offsets("kept"));
}

TEST_F(OffsetKeeperTest, AnEndUnderWayClosesItsTransactionUntilTheLeadEnds) {
  tell(TransactionEvent::Kind::kBegin);
  apply_all();
  ASSERT_EQ(keeper.check_transaction(kTransaction), Error::kNone);
  tell(TransactionEvent::Kind::kCommit);
  EXPECT_EQ(keeper.check_transaction(kTransaction), Error::kInvalidTxnState);
  end_lead();
  EXPECT_EQ(keeper.check_transaction(kTransaction), Error::kNone);
}

}  // namespace
}  // namespace kontiki::group
