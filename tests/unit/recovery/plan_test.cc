// Plans from reports that are made by hand, and the stand-ins of holes.
#include "base/saved_state.h"
#include "metadata/names.h"
#include "recovery/partition_copy.h"
#include "recovery/planner.h"
#include "recovery/states.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace kontiki::recovery {
namespace {

using transaction::State;
using Kind = TransactionEvent::Kind;

constexpr LogId kOrders{1};
constexpr LogId kCoordinator{2};
constexpr ProducerId kProducer{9};

// Brokers 1 to 3 have both logs. All have survived, with sound copies.
class Planning : public testing::Test {
 protected:
  Planning() {
    metadata::Cluster cluster;
    Prng prng(1);
    const auto apply = [&](metadata::CommandBody body) {
      cluster.apply(entry_after(cluster.applied(), Term(1), EntryKind::kCommand,
                                encode(metadata::Command{{}, std::move(body)})));
    };
    apply(metadata::SetClusterId{Uuid::random(prng)});
    for (std::int32_t id = 1; id <= 3; ++id)
      apply(metadata::RegisterNode{{.id = NodeId(id),
                                    .incarnation = Uuid::random(prng),
                                    .host = "h",
                                    .port = 1,
                                    .peer_address = "h:" + std::to_string(id),
                                    .seed_slot = id - 1,
                                    .rack = ""}});
    for (const std::string_view name : {std::string_view("orders"), metadata::kTransactionsTopic})
      apply(metadata::CreateTopic{
          std::string(name), Uuid::random(prng), {}, {{NodeId(1), NodeId(2), NodeId(3)}}});
    const Copy sound{.term = Term(2),
                     .last = {Index(20), Term(2), Offset(10)},
                     .known_end = Offset(10),
                     .unsure_from = Offset(10)};
    for (std::int32_t id = 1; id <= 3; ++id) {
      Report report{.broker = NodeId(id),
                    .cluster = cluster.cluster_id(),
                    .copies = {{kMetadataLog, sound}, {kOrders, sound}, {kCoordinator, sound}}};
      report.copies[kMetadataLog].state = cluster.snapshot();
      the_case.reports.push_back(report);
    }
  }
  Copy& copy(std::size_t broker, LogId log_id) { return the_case.reports[broker - 1].copies[log_id]; }
  void lose_majority(LogId log_id) { copy(2, log_id).in_doubt = copy(3, log_id).in_doubt = true; }
  void coordinator_has(State state) {
    transaction::Transactions all;
    const transaction::Transaction one{
        .producer = kProducer, .epoch = 0, .state = state, .number = 4, .participants = {kOrders}};
    all.apply(entry_after(Index(0), Term(1), EntryKind::kCommand,
                          transaction::encode(transaction::Put{"payer", one})));
    for (std::size_t broker = 1; broker <= 3; ++broker) copy(broker, kCoordinator).state = all.snapshot();
  }
  void open_in_orders(std::uint64_t number) {
    for (std::size_t broker = 1; broker <= 3; ++broker)
      copy(broker, kOrders).open = {{.producer = kProducer, .number = number}};
  }
  std::map<std::string, State> planned_ids() const {
    transaction::Transactions all;
    EXPECT_TRUE(all.restore(make_plan(the_case)->forced.at(kCoordinator).state.bytes()));
    std::map<std::string, State> states;
    for (const auto& [id, one] : all.all()) states[id] = one.state;
    return states;
  }

  Case the_case{.skipped_offsets = 1000};
};

TEST_F(Planning, CopiesThatCanMendEachOtherAreLeftAlone) {
  copy(1, kOrders).lost = {{Index(3), Index(4), Offset(1), Offset(3)}};
  copy(2, kOrders).lost = {{Index(4), Index(5), Offset(2), Offset(4)}};
  copy(3, kOrders).lost = {{Index(3), Index(3), Offset(1), Offset(2)}};
  EXPECT_TRUE(make_plan(the_case)->is_empty());
  copy(3, kOrders).lost = {{Index(4), Index(4), Offset(2), Offset(3)}};
  const Forced forced = make_plan(the_case)->forced.at(kOrders);
  EXPECT_EQ(forced.keeper, NodeId(3));
  EXPECT_EQ(forced.skipped, 0);
}

TEST_F(Planning, TheHighestLastTermWinsBeforeTheLongestLog) {
  lose_majority(kOrders);
  copy(2, kOrders).last = {Index(15), Term(3), Offset(7)};
  const Plan plan = *make_plan(the_case);
  EXPECT_EQ(plan.forced.at(kOrders).keeper, NodeId(2));
  EXPECT_GT(plan.forced.at(kOrders).term, Term(kSkippedTerms));
  EXPECT_NE(plan.metadata.cluster_id(), the_case.reports[0].cluster);
  EXPECT_EQ(plan.metadata.partition("orders", 0)->target().size(), 3U);
}

TEST_F(Planning, FoldersOfTwoClustersAreRefused) {
  the_case.reports[1].cluster.bytes[3] ^= 1;
  EXPECT_FALSE(make_plan(the_case));
}

TEST_F(Planning, ATransactionThatHasLostRecordsIsAbortedAndItsProducerFenced) {
  coordinator_has(State::kOngoing);
  lose_majority(kOrders);
  EXPECT_EQ(planned_ids(), (std::map<std::string, State>{{"kontiki-recover-9-4", State::kPrepareAbort}}));
}

TEST_F(Planning, ALostCommitMarkerIsWrittenAgain) {
  coordinator_has(State::kCompleteCommit);
  open_in_orders(4);
  lose_majority(kOrders);
  EXPECT_EQ(planned_ids().at("kontiki-recover-9-4"), State::kPrepareCommit);
}

TEST_F(Planning, ATransactionThatItsCoordinatorHasLostIsAborted) {
  coordinator_has(State::kCompleteCommit);
  open_in_orders(5);
  lose_majority(kCoordinator);
  EXPECT_EQ(planned_ids(), (std::map<std::string, State>{{"kontiki-recover-9-5", State::kPrepareAbort}}));
}

TEST_F(Planning, ReportsWithAnyBytesBehindARightChecksumDoNotCrash) {
  coordinator_has(State::kOngoing);
  open_in_orders(4);
  lose_majority(kOrders);
  copy(1, kOrders).lost = {{Index(3), Index(4), Offset(1), Offset(3)}};
  const Slice sound = encode(the_case);
  EXPECT_EQ(decode_case(sound.bytes()), the_case);
  Prng prng(5);
  std::size_t plans = 0;
  for (int i = 0; i < 2000; ++i) {
    ByteWriter out;
    out.raw(sound.bytes().first(sound.size() - 4 - (prng.chance(1, 8) ? prng.below(100) : 0)));
    out.data()[prng.below(out.size())] = static_cast<std::byte>(prng.next());
    if (const auto changed = decode_case(end_saved_state(std::move(out)).bytes()))
      plans += make_plan(*changed) ? 1 : 0;
  }
  EXPECT_GT(plans, 100U);
}

// A partition with two transactions of one producer: entry 1 opens the term, then each has a beginning, a record and an
// end.
class StandIns : public testing::Test {
 protected:
  StandIns() {
    const EntryVisitor append = [&](const Entry& entry) { source.entries.push_back(entry); };
    LogStart last{Index(0), Term(1), Offset(0)};
    add_entry(last, EntryKind::kTermStart, {}, append);
    for (const std::uint64_t number : {1U, 2U}) {
      add_event(last, {.kind = Kind::kBegin, .producer = kProducer, .number = number}, append);
      const RecordToBuild record{.key = std::nullopt, .value = "v"};
      append({{last.index + 1, last.term, last.next_offset, 1, 0, EntryKind::kData},
              build_batch({&record, 1}, {kProducer, 0, static_cast<std::int32_t>(number) - 1},
                          kTransactionalBatch)});
      last = source.last();
      add_event(last,
                {.kind = number == 1 ? Kind::kAbort : Kind::kCommit, .producer = kProducer, .number = number},
                append);
    }
  }
  LogSource source{.is_alone = true};
};

TEST_F(StandIns, WhicheverEntriesAreLostAnAbortedRecordStaysAbortedAndALaterCommitCounts) {
  const std::vector<Entry> all = source.entries;
  for (const std::vector<std::size_t>& lost :
       std::vector<std::vector<std::size_t>>{{2}, {4}, {5}, {4, 5}, {1, 2}}) {
    SCOPED_TRACE(testing::PrintToString(lost));
    source.entries = all;
    std::erase_if(source.entries, [&](const Entry& entry) {
      return std::ranges::count(lost, entry.header.index.value) != 0;
    });
    const auto copy = PartitionCopy::examine(source);
    ASSERT_TRUE(copy.has_value()) << copy.error().message;
    EXPECT_EQ(copy->state.last_stable_offset(), Offset(4));
    EXPECT_TRUE(copy->state.transactions().is_aborted(kProducer, Offset(0)));
    EXPECT_FALSE(copy->state.transactions().is_aborted(kProducer, Offset(2)));
  }
}

TEST_F(StandIns, ASnapshotAheadOfTheLogNamesTheLostOffsets) {
  source.snapshot = {Index(7), {{}, PartitionCopy::examine(source)->state.snapshot()}};
  source.entries.resize(3);
  const auto copy = PartitionCopy::examine(source);
  ASSERT_TRUE(copy.has_value()) << copy.error().message;
  EXPECT_EQ(copy->scan.last, (LogStart{Index(7), Term(1), Offset(4)}));
}

}  // namespace
}  // namespace kontiki::recovery
