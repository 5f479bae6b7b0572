// Damage in the write-ahead log costs only the logs that it touches, and a log that may have forgotten something is in
// doubt.
#include "storage/repair/salvage.h"

#include "storage/wal/wal_scan.h"
#include "unit/storage/world.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::storage {
namespace {

// A Store on a disk of its own, and what it has found.
struct Reopened {
  Reopened(sim::SimDisk& disk, const Options& options) {
    auto opened = Store::open(disk, executor, clock, World::kDir, options);
    if (!opened) throw Fatal{Reason::kDataDamaged, opened.error().message};
    store = std::move(*opened);
    for (RecoveredLog& found : store->take_recovered()) logs.emplace(found.log_id, std::move(found));
  }
  bool in_doubt(std::uint64_t id) const { return logs.at(LogId(id)).hard_state.doubt.open; }

  sim::Scheduler scheduler{1};
  sim::SimClock clock{scheduler};
  sim::SimExecutor executor{scheduler};
  std::unique_ptr<Store> store;
  std::map<LogId, RecoveredLog> logs;
};

struct BatchPlace {
  std::string path;
  std::uint64_t at = 0;
  std::uint64_t bytes = 0;
};

std::vector<BatchPlace> batch_places(const sim::SimDisk& disk) {
  std::vector<BatchPlace> places;
  for (const std::string& path : disk.files()) {
    if (!path.ends_with(".wal") || path.contains("damaged")) continue;
    const Slice bytes = *disk.contents(path);
    follow_chain(bytes, *decode_file_header(bytes.bytes()),
                 [&](const WalBatchHeader& batch, const Slice&, std::uint64_t at) {
                   places.push_back({path, at, kWalBatchHeaderBytes + batch.body_bytes});
                 });
  }
  return places;
}

class Salvage : public testing::Test {
 protected:
  void begin(bool has_notes) {
    world.open();
    if (has_notes) world.store().write_notes();
    for (const std::uint64_t id : {1U, 2U}) {
      world.store().create(LogId(id));
      world.store().set_hard_state(LogId(id), kVote);
    }
    world.flush();
  }
  void append(std::uint64_t id, std::uint64_t index, std::uint64_t term, const std::string& text) {
    world.store().append(LogId(id),
                         std::vector{data_entry(index, term, static_cast<std::int64_t>(index) - 1, text)});
    world.flush();
  }
  void stop() {
    world.store().close();
    world.stop();
  }
  void flip(std::string_view text) {
    for (const std::string& path : world.disk().files())
      if (const auto at = world.disk().contents(path)->text().find(text);
          path.ends_with(".wal") && at != std::string::npos)
        world.disk().flip_bit(path, at, 0);
  }

  static constexpr HardState kVote{Term(5), NodeId(2)};
  World world{3};
};

TEST_F(Salvage, ADamagedBatchCostsOnlyTheLogsInIt) {
  begin(true);
  append(1, 1, 1, "sound");
  append(2, 1, 1, "before");
  append(2, 2, 1, "damaged");
  append(1, 2, 1, "later");
  append(2, 3, 1, "behind");
  const Uuid id = world.store().id();
  stop();
  flip("damaged");
  for (int start = 0; start < 2; ++start) {
    world.restart_machine();
    EXPECT_NE(world.store().id(), id);
    EXPECT_EQ(world.found(1)->hard_state, kVote);
    EXPECT_EQ(all_entries(world.store(), LogId(1)).size(), 2U);
    EXPECT_TRUE(world.found(2)->hard_state.doubt.open);
    EXPECT_EQ(world.found(2)->last, Index(1));
    EXPECT_EQ(world.found(2)->loss, "offset 1 is lost");
  }
}

TEST_F(Salvage, TheFirstBatchAfterAStartListsTheLastOneBeforeIt) {
  begin(true);
  append(2, 1, 1, "damaged");
  world.restart_process();
  append(1, 1, 1, "later");
  stop();
  flip("damaged");
  world.open();
  EXPECT_EQ(world.found(1)->hard_state, kVote);
  EXPECT_TRUE(world.found(2)->hard_state.doubt.open);
  EXPECT_EQ(world.found(2)->loss, "offset 0 is lost");
}

TEST_F(Salvage, WithoutAListEveryLogIsInDoubt) {
  for (const bool has_notes : {false, true}) {
    world.disk().wipe();
    begin(has_notes);
    append(1, 1, 1, "first damaged");
    append(2, 1, 1, "second damaged");
    stop();
    flip("first damaged");
    if (has_notes) flip("second damaged");
    world.open();
    for (const std::uint64_t id : {1U, 2U}) EXPECT_TRUE(world.found(id)->hard_state.doubt.open) << id;
    EXPECT_EQ(world.found(1)->loss, "offsets from 0 on may be lost");
    world.stop();
  }
}

TEST_F(Salvage, NoFileHasTheNewVersionBeforeItIsAllowed) {
  begin(false);
  append(1, 1, 1, "damaged");
  world.store().set_committed(LogId(1), Index(1));
  append(2, 1, 1, "sound");
  stop();
  flip("damaged");
  world.open();
  append(2, 2, 1, "more");
  for (const BatchPlace& place : batch_places(world.disk()))
    EXPECT_EQ(decode_file_header(world.disk().contents(place.path)->bytes())->version, kWalVersion);
}

// The lost batch has replaced entry 2. No leader ever had the old entry 2 before the new entry 3.
TEST_F(Salvage, AnEntryThatTheHoleMayHaveReplacedGetsNoSuccessor) {
  begin(true);
  append(1, 1, 1, "first");
  append(1, 2, 1, "old");
  append(1, 2, 3, "damaged");
  append(1, 3, 3, "behind");
  stop();
  flip("damaged");
  world.open();
  EXPECT_EQ(world.found(1)->last, Index(2));
}

TEST_F(Salvage, ALogKeepsTheNoteOfItsCommitThroughStartsWithoutALeader) {
  world.options.wal_file_bytes = 1500;
  world.options.wal_bytes_max = 4500;
  begin(true);
  append(1, 1, 1, "committed");
  append(1, 2, 1, "not committed");
  world.store().upkeep();
  world.store().set_committed(LogId(1), Index(1));
  world.store().upkeep();
  world.restart_process();
  for (std::uint64_t index = 1; index <= 100; ++index) {
    append(2, index, 1, filler(100, index));
    world.store().set_committed(LogId(2), Index(index));
    world.settle();
  }
  world.stop();
  EXPECT_EQ(survey_store(world.disk(), World::kDir, 1)->logs.at(LogId(1)).committed, Index(1));
}

// Three logs get entries, votes, cuts and retention at random.
class SalvageAtRandom : public testing::TestWithParam<std::uint64_t> {
 protected:
  SalvageAtRandom() {
    world.options.wal_file_bytes = 2500;
    world.options.wal_bytes_max = 7000;
    world.options.entry_memory_bytes = 0;
    world.options.segment_bytes = 1500;
    world.options.index_interval_bytes = 300;
    world.options.kept_payload_bytes_min = GetParam() % 3 == 0 ? 30 : 8192;
    world.open();
    if (has_notes()) world.store().write_notes();
    for (std::uint64_t id = 1; id <= 3; ++id) world.store().create(LogId(id));
    world.flush();
    for (int step = 0; step < 250; ++step) {
      act(LogId(1 + prng.below(3)));
      if (prng.chance(2, 3)) world.flush();
      if (prng.chance(1, 8)) world.settle();
      if (prng.chance(1, 10)) world.store().upkeep();
    }
    world.flush();
    world.settle();
    world.store().close();
    world.stop();
  }
  static bool has_notes() { return GetParam() % 4 != 0; }

  void act(LogId id) {
    Store& store = world.store();
    Index index = store.last(id) + 1;
    if (prng.chance(1, 8)) {
      store.set_hard_state(id, {Term(++terms[id]), NodeId(1)});
      index = committed[id] + 1 + prng.below(index - committed[id]);
    }
    const Entry entry = data_entry(index.value, terms[id], static_cast<std::int64_t>(index.value) - 1,
                                   filler(20 + prng.below(300), prng.next()));
    written[{id, index, entry.header.term}] = {entry, *store.term_at(id, index - 1)};
    store.append(id, std::span(&entry, 1));
    if (prng.chance(1, 2)) store.set_committed(id, committed[id] = index);
    if (prng.chance(1, 20)) store.retain(id, {.bytes = 3000}, 0, committed[id]);
  }

  // Returns how many logs are in doubt.
  std::size_t check(Reopened& found, Reopened& sound) {
    std::size_t doubts = 0;
    for (const auto& [id, before] : sound.logs) {
      SCOPED_TRACE("log " + std::to_string(id.value));
      const RecoveredLog& now = found.logs.at(id);
      EXPECT_EQ(now.damage, std::nullopt);
      EXPECT_GE(now.last, before.committed) << "a segment was cut or deleted";
      EXPECT_LE(now.start.index, before.start.index);
      doubts += now.hard_state.doubt.open ? 1 : 0;
      if (!now.hard_state.doubt.open) {
        EXPECT_EQ(std::tie(now.hard_state, now.start, now.terms),
                  std::tie(before.hard_state, before.start, before.terms));
      }
      Term term = now.start.term;
      for (const Entry& entry : all_entries(*found.store, id)) {
        const auto& [original, term_before] = written.at({id, entry.header.index, entry.header.term});
        EXPECT_EQ(entry, original);
        EXPECT_EQ(std::exchange(term, entry.header.term), term_before) << "no leader had this log";
      }
      EXPECT_LE(term, now.hard_state.term);
    }
    return doubts;
  }

  World world{GetParam()};
  Prng prng{GetParam()};
  std::map<LogId, std::uint64_t> terms;
  std::map<LogId, Index> committed;
  std::map<std::tuple<LogId, Index, Term>, std::pair<Entry, Term>> written;
};
INSTANTIATE_TEST_SUITE_P(Seeds, SalvageAtRandom, testing::Range<std::uint64_t>(1, 13));

TEST_P(SalvageAtRandom, NoLogForgetsWithoutADoubtOrLosesASegment) {
  const auto sound_disk = world.disk().clone(1);
  Reopened sound(*sound_disk, world.options);
  std::vector<BatchPlace> places = batch_places(world.disk());
  places.pop_back();  // the seal has no proof
  std::size_t doubts = 0;
  for (const BatchPlace& place : places) {
    const auto disk = world.disk().clone(1);
    const std::uint64_t at = place.at + prng.below(place.bytes);
    SCOPED_TRACE(place.path + " byte " + std::to_string(at));
    disk->flip_bit(place.path, at, static_cast<unsigned>(prng.below(8)));
    Reopened found(*disk, world.options);
    doubts += check(found, sound);
    if (HasFailure()) return;
  }
  if (has_notes()) {
    EXPECT_LT(doubts, 2 * places.size());
  } else {
    EXPECT_EQ(doubts, 3 * places.size());
  }
}

TEST_P(SalvageAtRandom, APowerLossDuringTheSalvageChangesNothing) {
  const auto sound_disk = world.disk().clone(1);
  Reopened sound(*sound_disk, world.options);
  const std::vector<BatchPlace> places = batch_places(world.disk());
  const BatchPlace& place = places[prng.below(places.size() - 1)];
  world.disk().flip_bit(place.path, place.at + place.bytes - 1, 1);
  const auto whole_disk = world.disk().clone(1);
  const Reopened whole(*whole_disk, world.options);
  for (const sim::DiskOp op : {sim::DiskOp::kSync, sim::DiskOp::kSyncDir, sim::DiskOp::kRename}) {
    for (std::uint64_t nth = 1, is_done = 0; is_done == 0 && !HasFailure(); ++nth) {
      const auto disk = world.disk().clone(prng.next());
      disk->fail_nth(op, nth, env::DiskError::kIo);
      try {
        const Reopened interrupted(*disk, world.options);
        is_done = 1;
      } catch (const Fatal&) {
        disk->crash_process();
      }
      disk->clear_faults();
      if (prng.chance(3, 4)) disk->power_loss();
      Reopened found(*disk, world.options);
      check(found, sound);
      for (const auto& [id, expected] : whole.logs) {
        EXPECT_EQ(found.in_doubt(id.value), whole.in_doubt(id.value));
        EXPECT_EQ(found.logs.at(id).loss, expected.loss);
      }
    }
  }
}

}  // namespace
}  // namespace kontiki::storage
