// Ids that last until a job finishes or starts, and the tokens of adds, are a function of the log.

#include "replica.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

class UniquenessTest : public testing::Test {
 protected:
  using enum share::State;

  UniquenessTest() {
    replica.elect(Term(1));
    for (const char* group : {"q", "other"})
      apply(share::Change{group, share::Change::Kind::kBegin, Offset(0), {}, {}});
  }
  static IdHash hash_of(char id) { return {static_cast<std::uint64_t>(id), 1}; }
  // Each entry also passes through a snapshot.
  void commit() {
    while (replica.partition.applied().value < replica.log.size()) {
      replica.commit(1);
      Partition restored;
      EXPECT_TRUE(restored.restore(replica.partition.snapshot().bytes()) &&
                  restored.same_state(replica.partition));
    }
  }
  void apply(const Command& command) {
    replica.propose(command);
    commit();
  }
  // Each letter is a job with that id and that token.
  void add(std::string_view ids, IdRule rule, Batch batch = {}) {
    UniqueJobs jobs{.has_batch = true, .at_ms = 1000, .more = {rule, is_until(rule) ? "q" : ""}};
    batch.count = 0;
    for (const char id : ids) jobs.ids.push_back({hash_of(id), batch.count++});
    jobs.more.tokens = jobs.ids;
    replica.propose(jobs);
    replica.produce(batch);
    commit();
  }
  void put(std::int64_t offset, share::State state, const char* group = "q") {
    share::Part part{Offset(offset), Offset(offset), state, static_cast<std::int16_t>(state != kFinished)};
    if (state == kArchiving) part.cause = share::Cause::kRejected;
    apply(share::Change{group, share::Change::Kind::kParts, {}, {"m", 30}, {part}});
  }
  static std::string letters_in(const auto& ids) {
    std::string found;
    for (char id = 'a'; id <= 'z'; ++id)
      if (ids.find(hash_of(id))) found += id;
    return found;
  }
  const Uniqueness& known() const { return replica.partition.uniqueness(); }
  std::string taken() const { return letters_in(known().until); }

  Replica replica;
};

TEST_F(UniquenessTest, EachEndInTheOwnGroupFreesAnIdAndKeepsTheToken) {
  add("abcdefg", IdRule::kUntilFinished);
  put(0, kAcquired);
  put(1, kFinished, "other");
  EXPECT_EQ(taken(), "abcdefg");
  put(2, kFinished);
  put(3, kArchiving);
  apply(share::NoteJobs{.group = "q", .cancelled = {Offset(4)}});
  apply(DeleteRecords{Offset(1)});
  EXPECT_EQ(taken(), "bfg");
  apply(UniqueJobs{.forget_below = Offset(7), .more = {.free_below = Offset(2)}});
  EXPECT_EQ(taken(), "fg");
  apply(share::Change{"q", share::Change::Kind::kBegin, Offset(6), {}, {}});
  EXPECT_EQ(taken(), "g");
  EXPECT_EQ(letters_in(known().tokens), "abcdefg");
}

TEST_F(UniquenessTest, AStartFreesAnIdForGoodAndNotThatOfTheSuccessor) {
  add("a", IdRule::kUntilStarted);
  put(0, kAcquired);
  put(0, kAvailable);
  EXPECT_EQ(taken(), "");
  add("a", IdRule::kUntilStarted);
  put(0, kFinished);
  EXPECT_EQ(taken(), "a");
}

TEST_F(UniquenessTest, AParkedJobKeepsItsId) {
  add("abc", IdRule::kUntilFinished);
  share::Change parking{"q", share::Change::Kind::kParts, {}, {}, {}};
  parking.page.emplace().rows.push_back({.offset = Offset(1), .rank = {Offset(1)}});
  apply(parking);
  put(0, kFinished);
  put(2, kFinished);
  apply(known().page(Offset(0), Offset(3), 100));
  EXPECT_EQ(taken(), "b");
}

TEST_F(UniquenessTest, AnAbortOrALossFreesIdsAndTokens) {
  add("ab", IdRule::kUntilFinished);
  replica.tell({TransactionEvent::Kind::kBegin, ProducerId(6), 2, 1, 3});
  add("c", IdRule::kUntilFinished, {.producer = 6, .epoch = 2, .sequence = 0, .is_transactional = true});
  const IdPage before_abort = known().page(Offset(2), Offset(3), 100);
  replica.tell({TransactionEvent::Kind::kAbort, ProducerId(6), 2, 1, 3});
  NoteGaps lost;
  lost.gaps.add({Offset(0), Offset(1)});
  apply(lost);
  EXPECT_EQ(taken() + letters_in(known().tokens), "bb");
  apply(before_abort);
  EXPECT_EQ(taken() + letters_in(known().tokens), "bb");
}

TEST_F(UniquenessTest, PagesCarryAllIds) {
  add("abc", IdRule::kForTime);
  add("de", IdRule::kUntilFinished);
  add("fg", IdRule::kUntilStarted);
  const Uniqueness source = known();
  apply(IdPage{Offset(0), Offset(9), "q", {{Offset(8), hash_of('z'), IdRule::kToken}}});
  EXPECT_TRUE(known().is_empty()) << "a page replaces its range, and has no ids beyond the log's end";
  for (IdPage page; page.to < Offset(7);) {
    page = source.page(page.to, Offset(7), 6);
    EXPECT_LE(page.ids.size(), 6u);
    apply(page);
    apply(page);
  }
  EXPECT_TRUE(known() == source);
  UniqueIds tokens = source.tokens;
  tokens.keep_newest(2);
  EXPECT_EQ(letters_in(tokens), "fg");
}

TEST_F(UniquenessTest, TheStoredBytesStay) {
  support::PinnedBytes pins;
  const UniqueJobs::More more{IdRule::kUntilStarted, "q", Offset(7), Offset(8), {{{9, 10}, 11}}};
  pins.add_command(Command(UniqueJobs{Offset(2), true, 3, {{{4, 5}, 6}}, ProducerId(12), 13, 14, 15, more}),
                   decode);
  pins.add_command(
      Command(IdPage{Offset(1), Offset(9), "q", {{Offset(2), {4, 5}, IdRule::kToken, 6, ProducerId(7)}}}),
      decode);
  pins.check("partition-ids.hex");
}

}  // namespace
}  // namespace kontiki::partition
