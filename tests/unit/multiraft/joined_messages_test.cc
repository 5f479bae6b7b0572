// Messages of one log that wait for the same peer are joined where one message says the same.
#include "multiraft/peers/joined_messages.h"

#include <gtest/gtest.h>

namespace kontiki::multiraft {
namespace {

class JoinedMessages : public testing::Test {
 protected:
  void append(std::uint64_t log, std::uint64_t index, std::uint64_t term = 1, std::size_t bytes = 10) {
    raft::AppendRequest request;
    request.prev_index = Index(index - 1);
    request.prev_term = Term(1);
    request.count = 1;
    request.runs.push_back({Term(term), Index(index)});
    request.commit = Index(index - 1);
    RaftMessage message = of(log, term);
    message.message.body = request;
    Entry& entry = message.entries.emplace_back();
    entry.header.index = Index(index);
    entry.payload = Slice::copy_of(std::string(bytes, 'x'));
    add_or_join(waiting, std::move(message));
  }
  void reply(bool accepted, std::uint64_t match, std::uint64_t doubt = 0) {
    raft::AppendReply body;
    body.accepted = accepted;
    body.match = Index(match);
    body.doubt = doubt;
    RaftMessage message = of(1, 1);
    message.message.body = body;
    add_or_join(waiting, std::move(message));
  }
  static RaftMessage of(std::uint64_t log, std::uint64_t term) {
    RaftMessage message;
    message.log_id = LogId(log);
    message.message.term = Term(term);
    return message;
  }

  std::vector<RaftMessage> waiting;
};

TEST_F(JoinedMessages, AppendsThatFollowOnEachOtherBecomeOne) {
  append(1, 5);
  append(2, 6);
  append(1, 6);
  ASSERT_EQ(waiting.size(), 2U);
  const auto& joined = std::get<raft::AppendRequest>(waiting[0].message.body);
  EXPECT_TRUE(raft::is_well_formed(joined));
  EXPECT_EQ(joined.prev_index, Index(4));
  EXPECT_EQ(joined.count, 2U);
  EXPECT_EQ(joined.commit, Index(5));
  EXPECT_EQ(waiting[0].entries.back().header.index, Index(6));
}

TEST_F(JoinedMessages, AGapARepeatANewTermAndALargeEntryStayApart) {
  append(1, 5);
  append(1, 7);
  append(1, 7);
  append(1, 8, 2);
  append(1, 9, 2, 1U << 20);
  EXPECT_EQ(waiting.size(), 5U);
}

TEST_F(JoinedMessages, OnlyALaterAcceptanceReplacesAnAcceptance) {
  reply(true, 5);
  reply(true, 6);
  ASSERT_EQ(waiting.size(), 1U);
  EXPECT_EQ(std::get<raft::AppendReply>(waiting[0].message.body).match, Index(6));
  reply(true, 4);
  reply(false, 7);
  reply(true, 8);
  reply(true, 9, 77);
  EXPECT_EQ(waiting.size(), 5U);
}

}  // namespace
}  // namespace kontiki::multiraft
