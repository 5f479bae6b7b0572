// A follower never ends with an aborted record that its state has forgotten.
#include "multiraft/forgetful_filter.h"
#include "unit/multiraft/world.h"
#include "unit/storage/offset_sieve.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace kontiki::multiraft::test {
namespace {

class ForgetfulSieveTest : public testing::Test {
 protected:
  static constexpr std::int64_t kJobs = 600;
  static constexpr std::int64_t kAborted = 3;  // an offset

  // A machine that has restored a snapshot has forgotten what that has.
  struct SetSieve final : ForgetfulFilter {
    Needed needed_in(const storage::EntrySpan& span) const override { return offsets.needed_in(span); }
    Left sift(const Entry& entry, bool has_expired) const override {
      return offsets.sift(entry, has_expired);
    }
    Offset forgotten_below() const override {
      return machine->applied_texts.size() < machine->count ? offered : own;
    }
    std::optional<Offset> forgotten_in(const Slice& /*snapshot*/) const override { return offered; }

    storage::OffsetSieve offsets;
    const Recorder* machine = nullptr;
    Offset own{0};
    Offset offered{0};
  };

  ForgetfulSieveTest() {
    storage::Options& options = world.base_options.storage;
    options.wal_file_bytes = 32U << 10;
    options.wal_bytes_max = 64U << 10;
    options.segment_bytes = 16U << 10;
    options.retention_rest_ms = 1000;
    auto of_leader = std::make_shared<storage::OffsetSieve>();
    for (std::int64_t offset = 0; offset < kJobs; offset += 7) of_leader->needed.insert(offset);
    filter->offsets.needed = of_leader->needed;
    filter->offsets.needed.insert(kAborted);
    world.holds = storage::Holding{.filter = of_leader, .takes_more = true, .keeps_unfinished = true};
    world.start_all({kLog});
    leader = world.wait_for_leader(kLog);
    away = leader == 7 ? 11 : 7;
    for (const int id : world.ids())
      if (id != away) replica(id).set_retention({.bytes = 0});
    world.host(away).machines.at(kLog)->holds.reset();
    send(kJobs / 3);
    world.power_off(away);
    send(kJobs);
    world.simulation.run_for(10'000'000);
    EXPECT_FALSE(held_by(leader).contains(kAborted));
    world.holds->filter = filter;
  }
  Replica& replica(int id) { return *world.host(id).replicas.at(kLog); }
  void send(std::int64_t end) {
    while (replica(leader).next_offset().value < end) {
      ASSERT_TRUE(world.propose(leader, kLog, std::string(1000, 'j')));
      world.simulation.run_for(5'000);
    }
  }
  std::set<std::int64_t> held_by(int id) {
    std::set<std::int64_t> offsets;
    for (Offset at(0); at < replica(id).log_start().next_offset;) {
      const auto found = replica(id).read_held_records(at, 1U << 20).value();
      for (const Entry& entry : found.entries) offsets.insert(entry.header.base_offset.value);
      at = found.end;
    }
    return offsets;
  }
  void come_back() {
    world.restart(away);
    filter->machine = world.host(away).machines.at(kLog).get();
  }
  void expect_filled() {
    ASSERT_TRUE(world.simulation.run_until(
        [&] { return replica(away).next_offset() == Offset(kJobs) && !replica(away).core().in_doubt(); },
        40'000'000));
    ASSERT_TRUE(world.wait_for_count(kLog, kJobs));
    world.expect_same_everywhere(kLog);
    const std::set<std::int64_t> held = held_by(away);
    for (std::int64_t offset = 0; offset < replica(away).log_start().next_offset.value; offset += 7)
      EXPECT_TRUE(held.contains(offset)) << offset;
  }

  std::shared_ptr<SetSieve> filter = std::make_shared<SetSieve>();
  World world{3};
  int leader = 0;
  int away = 0;
};

TEST_F(ForgetfulSieveTest, AFollowerKeepsItsEntriesIfNothingIsForgotten) {
  come_back();
  expect_filled();
  EXPECT_TRUE(held_by(away).contains(kAborted));
}

TEST_F(ForgetfulSieveTest, AFollowerFetchesTheEntriesThatTheLeadersStateCannotJudge) {
  filter->offered = Offset(kAborted + 1);
  come_back();
  expect_filled();
  EXPECT_FALSE(held_by(away).contains(kAborted));
}

TEST_F(ForgetfulSieveTest, AnEmptyFollowerGivesUpANewerStateThatHasForgottenMore) {
  world.machine_of(away).disk().wipe();
  come_back();
  // As after damage: the log is gone, and the state has stayed.
  Recorder& machine = *world.host(away).machines.at(kLog);
  const Recorder& newest = *world.host(leader).machines.at(kLog);
  machine.applied = replica(away).state.applied = newest.applied;
  machine.applied_texts = newest.applied_texts;
  machine.count = newest.count;
  machine.checksum = newest.checksum;
  filter->own = Offset(kAborted + 1);
  expect_filled();
  EXPECT_EQ(filter->forgotten_below(), Offset(0));
}

}  // namespace
}  // namespace kontiki::multiraft::test
