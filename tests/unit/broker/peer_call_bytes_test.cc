// Brokers of different versions understand each other. The hand-written encoders of level 3 wrote the bytes here.
#include "broker/api/queues/redriven_followers.h"
#include "broker/api/queues/redriven_ids.h"
#include "broker/api/transactions/join_call.h"
#include "broker/cluster/clocks/clock_watch.h"
#include "broker/cluster/compacted_call.h"
#include "broker/cluster/confirmations.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/entry_copies_call.h"
#include "broker/cluster/folder_age.h"
#include "broker/cluster/follower_calls.h"
#include "broker/cluster/health/backlog.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/cluster/health/health.h"
#include "broker/cluster/health/status_call.h"
#include "broker/cluster/level_call.h"
#include "broker/cluster/links/roll_call.h"
#include "broker/cluster/log_start_call.h"
#include "broker/cluster/orphaned_transactions.h"
#include "broker/cluster/participants.h"
#include "broker/cluster/placement/hand_over_call.h"
#include "broker/cluster/quorum_call.h"
#include "broker/cluster/refused_topics.h"
#include "broker/cluster/report_call.h"
#include "broker/queue/children/child_calls.h"
#include "broker/queue/known_tokens.h"
#include "broker/queue/late_acknowledgements.h"
#include "broker/queue/moves/moved_batches.h"
#include "broker/queue/remote_record.h"
#include "broker/queue/share_offsets.h"

#include <gtest/gtest.h>

#include <numeric>
#include <string>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

Slice peer_bytes(const std::string& hex) {
  std::string bytes;
  for (std::size_t at = 0; at < hex.size(); at += 2)
    bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return Slice::copy_of(bytes);
}

void expect_same_bytes(const Slice& bytes, const std::string& hex) {
  const Slice expected = peer_bytes(hex);
  EXPECT_EQ(as_text(bytes.bytes()), as_text(expected.bytes())) << hex;
}

Uuid peer_folder() {
  Uuid folder;
  std::iota(folder.bytes.begin(), folder.bytes.end(), std::uint8_t{1});
  return folder;
}

template <class Call>
bool is_peer_call(const std::string& hex) {
  return decode_call<Call>(peer_bytes(hex).bytes()).has_value();
}

template <class Call>
void expect_peer_bytes(const Call& call, const std::string& call_hex, const typename Call::Answer& answer,
                       const std::string& answer_hex) {
  expect_same_bytes(encode_call(call), call_hex);
  const auto call_read = decode_call<Call>(peer_bytes(call_hex).bytes());
  ASSERT_TRUE(call_read) << call_hex;
  expect_same_bytes(encode_call(call_read.value_or(Call{})), call_hex);
  EXPECT_FALSE(is_peer_call<Call>(call_hex + "00")) << call_hex;
  EXPECT_FALSE(is_peer_call<Call>(call_hex.substr(0, call_hex.size() - 2))) << call_hex;

  expect_same_bytes(encode_answer<Call>(answer), answer_hex);
  const auto answer_read = decode_answer<Call>(peer_bytes(answer_hex));
  ASSERT_TRUE(answer_read) << answer_hex;
  expect_same_bytes(encode_answer<Call>(answer_read), answer_hex);
}

TEST(PeerCallBytes, OfTheCluster) {
  expect_peer_bytes(HandOverCall{LogId(7), NodeId(3)}, "0102070000000000000003000000", {}, "0100");
  expect_peer_bytes(PresenceCall{}, "0104", {}, "0100");
  expect_peer_bytes(AskAgeCall{NodeId(1), peer_folder()}, "0105010000000102030405060708090a0b0c0d0e0f10",
                    300u, "01002c01000000000000");
  expect_peer_bytes(TellAgeCall{NodeId(1), peer_folder(), 300},
                    "0106010000000102030405060708090a0b0c0d0e0f102c01000000000000", {}, "0100");
  expect_peer_bytes(
      TellParticipantsCall{{TransactionEvent::Kind::kCommit, ProducerId(11), 2, 5, 6}, {LogId(7), LogId(8)}},
      "0107020b0000000000000002000500000000000000060000000200000007000000000000000800000000000000", {{1, 0}},
      "01000100");
  expect_peer_bytes(TellRoomCall{NodeId(1), multiraft::DiskRoom::kReserve}, "01080100000002", {}, "0100");
  expect_peer_bytes(LevelCall{}, "0109", 3u, "010003000000");
  expect_peer_bytes(StatusCall{}, "0120", {1, 2, 3, multiraft::DiskRoom::kLittle, 4, 5, {NodeId(6)}, {}, {}},
                    "0100010000000000000002000000000000000300000000000000010400000000000000"
                    "050000000000000001000000060000000000000000000000");
  expect_peer_bytes(SettingsStatusCall{7}, "015307000000", {{}, 8, {{"a", "b"}}},
                    "0100" + std::string(2 * 53, '0') + "080000000100000001000000610100000062");
  expect_peer_bytes(ReplicaSizesCall{{LogId(7)}}, "0121010000000700000000000000", {9},
                    "0100010000000900000000000000");
  expect_peer_bytes(TellStallCall{NodeId(1)}, "012201000000", {}, "0100");
  expect_peer_bytes(HealthCall{}, "0135", {{"k", Severity::kWarning, NodeId(1), {"t", 2}, "x", "a", {}, 3}},
                    "010001000000010000006b020100000001000000740200000001000000780100000061"
                    "0000000003000000");
  expect_peer_bytes(BacklogsCall{{{4, LogId(7), Offset(8)}}},
                    "0110010000000400000007000000000000000800000000000000ffffffffffffffffffffffffffffffff",
                    {{4, LogId(7), Offset(8), 5, 6}},
                    "010001000000040000000700000000000000080000000000000005000000000000000600000000000000");
  expect_peer_bytes(ReportCall{"why"}, "011403000000776879", "yes", "010003000000796573");
}

TEST(PeerCallBytes, OfTransactions) {
  expect_peer_bytes(
      JoinTransactionCall{
          LogId(7), JoinTransactionCall::Purpose::kAddPartitions, "a", ProducerId(11), 2, {LogId(8)}},
      "011507000000000000000201000000610b000000000000000200010000000800000000000000",
      {ErrorCode::kNone, {TransactionEvent::Kind::kBegin, ProducerId(11), 2, 5, 6}},
      "01000000010b000000000000000200050000000000000006000000");
}

TEST(PeerCallBytes, OfQueues) {
  expect_peer_bytes(ShareOffsetsCall{ShareOffsetsCall::Kind::kBegin, "g", {{LogId(7), Offset(8)}}},
                    "010a0201000000670100000007000000000000000800000000000000",
                    {{LogId(7), ErrorCode::kNotLeaderOrFollower, Offset(8), 5, 2}},
                    "010001000000070000000000000006000800000000000000050000000000000002000000");
  expect_peer_bytes(
      LateAcknowledgement{LogId(7), "g", "m", true, {{Offset(8), Offset(9), {1, 2}}}},
      "010b07000000000000000100000067010000006d010100000008000000000000000900000000000000020000000102",
      {ErrorCode::kInvalidRequest, "no"}, "01002a00020000006e6f");
  expect_peer_bytes(MovedBatchCall{LogId(7), Slice::copy_of(std::string("abc"))},
                    "010e070000000000000003000000616263", {ErrorCode::kNotEnoughReplicas, 9},
                    "010013000900000000000000");
  expect_peer_bytes(ReadRecordsCall{LogId(7), {Offset(8), Offset(9)}},
                    "0111070000000000000008000000000000000900000000000000",
                    {ErrorCode::kNone, {Slice(), Slice()}}, "010000000000000000000000");
}

TEST(PeerCallBytes, OfTheQuorumWithAndWithoutObservers) {
  QuorumState state{NodeId(3), Term(4), Index(9), Index(10), 77, {{NodeId(3), Index(10), true}}};
  const std::string voters =
      "010003000000040000000000000009000000000000000a000000000000004d000000000000000100030000000a000000"
      "0000000001";
  expect_peer_bytes(QuorumCall{}, "0103", state, voters);
  state.observers = {{NodeId(5), Index(2), false}};
  expect_peer_bytes(QuorumCall{}, "0103", state, voters + "010005000000020000000000000000");
  expect_same_bytes(encode_answer<QuorumCall>(unexpected(CallStatus::kNotLeader)), "0101");
}

TEST(PeerCallBytes, AProposalIsItsCommandAndADamagedOneIsRefused) {
  expect_same_bytes(encode_call(ProposeCall{Slice::copy_of(std::string("abc"))}), "0101616263");
  EXPECT_FALSE(is_peer_call<ProposeCall>("0101616263"));
  const Slice command = metadata::encode(metadata::Command{peer_folder(), metadata::RaiseLevel{1}});
  const ProposeCall read =
      decode_call<ProposeCall>(encode_call(ProposeCall{command}).bytes()).value_or(ProposeCall{});
  EXPECT_EQ(as_text(read.command.bytes()), as_text(command.bytes()));
}

TEST(PeerCallBytes, OfFollowersThatServeConsumers) {
  expect_peer_bytes(FollowerOfferCall{LogId(7)}, "01180700000000000000", {Offset(2), Offset(300)},
                    "010002000000000000002c01000000000000");
  expect_peer_bytes(SendCommitsCall{LogId(7), NodeId(3), Index(300)},
                    "01190700000000000000030000002c01000000000000", {}, "0100");
}

TEST(PeerCallBytes, OfTheQuestionForAReservedTransaction) {
  expect_peer_bytes(HasBegunCall{ProducerId(5), 3, {LogId(7)}},
                    "011d05000000000000000300000000000000010000000700000000000000", {1}, "010001");
}

TEST(PeerCallBytes, OfChangesToTheMetadata) {
  expect_peer_bytes(AppliedCall{Index(7)}, "011e0700000000000000", {Index(300)}, "01002c01000000000000");
  expect_peer_bytes(BarTopicsCall{{"t"}}, "011f010000000100000074", {}, "0100");
  EXPECT_FALSE(is_peer_call<BarTopicsCall>("011f010000000100000020"));
}

TEST(PeerCallBytes, OfTheQuestionForTheTime) {
  expect_peer_bytes(ClockCall{}, "0130", {1, 2, 3}, "0100010000000000000002000000000000000300000000000000");
}

TEST(PeerCallBytes, OfCopiesOfEntries) {
  const Entry entry{{Index(2), Term(3), Offset(4), 5, 6, EntryKind::kData}, Slice::copy_of("a")};
  const std::string of_entry =
      "0200000000000000030000000000000004000000000000000500000006000000000000000101000000"
      "61";
  expect_peer_bytes(EntryCopiesCall{LogId(7), Index(1), Index(2), true},
                    "012807000000000000000100000000000000020000000000000001",
                    {{multiraft::CopyState::kSound, true, false, true, Index(2), {entry}}},
                    "010000010001020000000000000001000000" + of_entry);
  EXPECT_FALSE(decode_answer<EntryCopiesCall>(peer_bytes("010000010001010000000000000001000000" + of_entry)))
      << "an entry beyond the end of the piece";
}

TEST(PeerCallBytes, ValuesThatNoBrokerSendsAreRefused) {
  EXPECT_FALSE(is_peer_call<LevelCall>("0209")) << "another version";
  EXPECT_FALSE(is_peer_call<TellRoomCall>("01080100000009")) << "no such room";
  EXPECT_FALSE(is_peer_call<BacklogsCall>("0110ffffffff")) << "a count beyond the message";
  EXPECT_FALSE(is_peer_call<ShareOffsetsCall>("010a050000000000000000")) << "no such kind";
  EXPECT_FALSE(is_peer_call<ReadRecordsCall>("01110700000000000000")) << "no offset";
  EXPECT_FALSE(is_peer_call<ReadRecordsCall>("0111070000000000000009000000000000000800000000000000"))
      << "offsets fall";
  EXPECT_FALSE(decode_answer<ReadRecordsCall>(peer_bytes("0100000003000000616263"))) << "not a batch";
}

TEST(PeerCallBytes, OfAPartitionsStart) {
  expect_peer_bytes(LogStartCall{LogId(7)}, "015a0700000000000000", {Offset(9)}, "01000900000000000000");
}

TEST(PeerCallBytes, OfTombstonesAndTokens) {
  expect_peer_bytes(CompactedCall{LogId(7)}, "01460700000000000000", {Offset(9), {NodeId(3)}},
                    "010009000000000000000100000003000000");
  expect_peer_bytes(KnownTokensCall{LogId(7), 3, {{4, 5}}},
                    "01470700000000000000030000000100000004000000000000000500000000000000", {9, {2}},
                    "010009000000000000000100000002000000");
}

TEST(PeerCallBytes, OfFollowedBatches) {
  expect_peer_bytes(FollowedJobBatchesCall{LogId(7), {Offset(4)}},
                    "01560700000000000000010000000400000000000000", {{"a"}}, "0100010000000100000061");
}

TEST(PeerCallBytes, OfTakenIds) {
  const TakenIdsCall::Answer ids{TakenIdsCall::Id{{4, 5}}};
  expect_peer_bytes(TakenIdsCall{LogId(7), ids},
                    "015807000000000000000100000004000000000000000500000000000000", ids,
                    "01000100000004000000000000000500000000000000");
}

TEST(PeerCallBytes, OfChildJobs) {
  const CallId id{{1}};
  const partition::EndChildren ends{{"q", 2},
                                    {{id, {{3, ChildEnd::kExpired, Offset(5), {Slice::copy_of("e")}}}}}};
  expect_peer_bytes(ReportChildrenCall{LogId(7), ends, {id}},
                    "015b0700000000000000010000007102000000010000000100000000000000000000000000000001000000"
                    "03000405000000000000000101000000650000000000"
                    "0100000001000000000000000000000000000000",
                    {{id}}, "01000100000001000000000000000000000000000000");
  expect_peer_bytes(CheckChildrenCall{LogId(7), {id}, {{id, {2}}}},
                    "015c07000000000000000100000001000000000000000000000000000000"
                    "0100000001000000000000000000000000000000010000000200",
                    {{id}}, "01000100000001000000000000000000000000000000");
  expect_peer_bytes(ResumeChildrenCall{LogId(7), {"q", 3}, id, {2}},
                    "015d070000000000000001000000710300000001000000000000000000000000000000010000000200",
                    {false, {Slice::copy_of("s")}}, "010000010000000100000073");
}

TEST(PeerCallBytes, OfOrphanedTransactions) {
  expect_peer_bytes(UnknownProducersCall{LogId(7), {ProducerId(4)}},
                    "014b0700000000000000010000000400000000000000", {{ProducerId(4)}},
                    "0100010000000400000000000000");
}

TEST(PeerCallBytes, SilenceDiffersFromAnyAnswer) {
  EXPECT_EQ(decode_answer<LevelCall>(std::nullopt).error(), CallStatus::kNoAnswer);
  for (const char* hex : {"", "0103", "01ff", "020003000000", "0100"})
    EXPECT_EQ(decode_answer<LevelCall>(peer_bytes(hex)).error(), CallStatus::kNotUnderstood) << hex;
}

}  // namespace
}  // namespace kontiki::broker
