// Jobs that leave the memory keep their order, tries and times, count exactly, and hold up no other job.

#include "base/prng.h"
#include "share/parking/lost_page.h"
#include "unit/share/parking_world.h"

#include <gmock/gmock.h>

namespace kontiki::share {
namespace {

std::vector<std::int64_t> offsets_in(const std::vector<Part>& parts) {
  std::vector<std::int64_t> all;
  for (const Part& part : parts)
    for (Offset at = part.first; at <= part.last; ++at) all.push_back(at.value);
  return all;
}

// A random history. The model is made anew from the log for each question, so it follows lost changes too.
class ParkingHistory {
 public:
  explicit ParkingHistory(std::uint64_t seed) : prng_(seed) {
    world_.is_ordered = seed % 4 != 0;
    world_.budget.jobs = seed % 3 == 0 ? 16 : 4;
    keys_ = seed % 5 == 0 ? 200 : 6;
  }

  void step() {
    const std::uint64_t lot = prng_.below(100);
    if (lot < 22) return write();
    if (lot < 50) return void(world_.tend(static_cast<std::int64_t>(prng_.below(8))));
    if (lot < 62) return take();
    if (lot < 76) return settle_one();
    if (lot < 88) return world_.commit(prng_.below(12));
    if (lot < 94) return world_.wait(static_cast<std::int64_t>(prng_.below(300)));
    if (lot < 96) return cancel();
    if (lot < 98) return check_at_rest();
    if (lot == 98 && prng_.chance(1, 8)) return purge();
    world_.elect_with_clock();
    model_ = {};
  }

  void drain() {
    for (int round = 0; world_.window().start() < world_.log_end(); ++round) {
      ASSERT_LT(round, 5'000) << "offset " << world_.window().start().value << " never ends";
      world_.wait(200);
      world_.settle_down();
      take();
      while (world_.window().held_by("m") != nullptr) settle_one(true);
      if (testing::Test::HasFailure()) return;
    }
    world_.settle_down();
    EXPECT_TRUE(world_.window().parked().pages().empty());
    EXPECT_EQ(world_.index().size(), 0U);
  }
  std::size_t pages_read() const { return world_.pages_read; }

 private:
  struct Known {
    State state = State::kAvailable;
    std::int16_t deliveries = 0;
    std::int64_t back_off_ends_ms = 0;
    std::optional<Rank> rank = {};
  };
  struct Model {
    std::size_t changes = 0;
    std::map<std::int64_t, Known> jobs = {};
  };

  const ParkingWorld::Written& written(std::int64_t at) const {
    return world_.records.at(static_cast<std::size_t>(at));
  }
  void follow_log() {
    for (; model_.changes < world_.log.size(); ++model_.changes) {
      const Change change = world_.change_at(Index(model_.changes + 1));
      for (const Part& part : change.parts)
        for (const std::int64_t at : offsets_in({part})) {
          Known& job = model_.jobs[at];
          if (change.edit) {
            ASSERT_EQ(part.deliveries, job.deliveries) << "the tries of offset " << at;
            ASSERT_NE(job.state, State::kFinished) << at;
            if (part.state == State::kAvailable) job.state = part.state;
            continue;
          }
          job = {part.state, part.deliveries,
                 part.state == State::kBackingOff ? change.decided_ms + part.wait_ms : job.back_off_ends_ms,
                 job.rank};
        }
      for (const auto& [offset, rank] : change.ranks) {
        std::optional<Rank>& known = model_.jobs[offset.value].rank;
        ASSERT_EQ(known.value_or(rank), rank);
        known = rank;
      }
    }
  }
  std::optional<Rank> rank_of(std::int64_t at) {
    if (!written(at).key || !world_.is_ordered) return std::nullopt;
    return written(at).has_long_delay ? model_.jobs[at].rank : Rank{Offset(at)};
  }
  bool is_behind(std::int64_t job) {
    const auto rank = rank_of(job);
    for (std::int64_t at = 0; rank && at < world_.log_end().value; ++at)
      if (written(at).is_job && written(at).key == written(job).key &&
          model_.jobs[at].state != State::kFinished && rank_of(at).value_or(*rank) < *rank)
        return true;
    return false;
  }

  void write() {
    ParkingWorld::Written& one = world_.records.emplace_back();
    one.is_job = prng_.chance(9, 10);
    if (prng_.chance(3, 4)) one.key = std::to_string(prng_.below(keys_));
    if (prng_.chance(1, 3)) one.due_ms = world_.now_ms + static_cast<std::int64_t>(prng_.below(8'000));
    one.has_long_delay = one.key && one.due_ms != 0 && prng_.chance(1, 2);
    if (prng_.chance(1, 8))
      one.expires_ms = std::max(one.due_ms, world_.now_ms) + static_cast<std::int64_t>(prng_.below(9'000));
  }
  void take() {
    follow_log();
    for (const Part& part : world_.take(1 + static_cast<std::int64_t>(prng_.below(4))))
      for (const std::int64_t at : offsets_in({part})) {
        const Known job = model_.jobs[at];
        ASSERT_TRUE(written(at).is_job && job.state == State::kAvailable) << at;
        ASSERT_EQ(part.deliveries, job.deliveries + 1) << at;
        ASSERT_GE(world_.now_ms, std::max(written(at).due_ms, job.back_off_ends_ms)) << at << " is early";
        ASSERT_LE(world_.now_ms, written(at).expires_ms) << at << " has expired";
        ASSERT_FALSE(is_behind(at)) << at << " passes a job of its key";
        ASSERT_TRUE(!written(at).has_long_delay || !world_.is_ordered || job.rank) << at;
      }
  }
  void settle_one(bool accepts = false) {
    const Window::Held* held = world_.window().held_by("m");
    if (held == nullptr) return;
    const Offset job = *held->ranges.begin();
    if (accepts || prng_.chance(1, 2)) return world_.accept({{job, job}});
    world_.back_off(job, 1 + static_cast<std::int32_t>(prng_.below(6'000)));
  }
  void cancel() {
    const Offset job(static_cast<std::int64_t>(prng_.below(world_.records.size())));
    if (job < world_.log_end() && world_.window().part_from(job).state == State::kParked)
      world_.accept({{job, job}});
  }
  void purge() {
    const Offset last(static_cast<std::int64_t>(prng_.below(world_.records.size())));
    if (last < world_.log_end()) world_.accept({{Offset(0), last}});
  }

  void check_at_rest() {
    // Until the pager tries again whatever it has put off, and has met each job that has expired.
    for (int round = 0; round < 3; ++round) {
      world_.settle_down();
      world_.wait(101);
    }
    world_.settle_down();
    follow_log();
    if (world_.index().end() < world_.log_end()) return;
    ParkingWorld::Counts least, most;
    std::int64_t ready = 0;
    for (std::int64_t at = 0; at < world_.log_end().value; ++at) {
      const Known job = model_.jobs[at];
      if (!written(at).is_job || job.state == State::kFinished || job.state == State::kAcquired) continue;
      ASSERT_GE(written(at).expires_ms, world_.now_ms - world_.budget.ahead_ms) << at << " has not expired";
      // A back-off begins when its change is committed, so it may last longer than the log says.
      const bool backs_off = job.state == State::kBackingOff;
      const bool is_delayed = written(at).due_ms >= world_.now_ms;
      least.backing_off += int{backs_off && job.back_off_ends_ms > world_.now_ms};
      most.backing_off += int{backs_off};
      least.delayed += int{is_delayed};
      least.blocked += int{!backs_off && !is_delayed && is_behind(at)};
      ready += int{!backs_off && !is_delayed && !is_behind(at) && written(at).expires_ms >= world_.now_ms};
    }
    const ParkingWorld::Counts counts = world_.counts();
    ASSERT_THAT(counts.backing_off,
                testing::AllOf(testing::Ge(least.backing_off), testing::Le(most.backing_off)));
    ASSERT_EQ(std::pair(counts.delayed, counts.blocked), std::pair(least.delayed, least.blocked));
    ASSERT_TRUE(ready == 0 || world_.index().ready() > 0) << ready << " jobs are held up";
    Groups restored;
    const Slice saved = state_of(world_.replicated);
    ByteReader in(saved.bytes());
    ASSERT_TRUE(restored.read(in, world_.replicated.shortest_form()) && in.at_end());
    ASSERT_TRUE(restored == world_.replicated && restored.find("g")->parked() == world_.window().parked());
    world_.replicated = restored;
  }

  Prng prng_;
  ParkingWorld world_;
  Model model_;
  std::uint64_t keys_ = 0;
};

TEST(PagerTest, ParkedJobsKeepTheirOrderTriesAndTimesAndAllEnd) {
  std::size_t pages_read = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    ParkingHistory history(seed);
    for (int i = 0; i < 1'000 && !testing::Test::HasFailure(); ++i) history.step();
    if (!testing::Test::HasFailure()) history.drain();
    if (testing::Test::HasFailure()) return;
    pages_read += history.pages_read();
  }
  EXPECT_GT(pages_read, 1'000U);
}

TEST(PagerTest, AHotKeyHoldsUpNoOtherAndANewLeaderReadsNoPageOfIt) {
  ParkingWorld world;
  world.budget.jobs = 64;
  world.records.resize(3'000, {.key = "hot"});
  world.records.push_back({.key = "other"});
  world.settle_down();
  EXPECT_LE(world.index().size(), 66U);
  EXPECT_EQ(world.counts().blocked, 2'999);
  world.elect_with_clock();
  world.settle_down();
  EXPECT_EQ(world.pages_read, 0U);
  EXPECT_THAT(offsets_in(world.take(9)), testing::ElementsAre(0, 3'000));
  for (Offset job(0); job < Offset(2'999); ++job) {
    world.accept({{job, job}});
    if (job.value % 500 == 63) {  // the key is free, and the next leader has to find that out
      world.commit();
      world.elect_with_clock();
    }
    world.settle_down();
    ASSERT_THAT(offsets_in(world.take(9)), testing::ElementsAre(job.value + 1));
  }
}

TEST(PagerTest, LongDelaysOfAKeyJoinItsEndByDueTime) {
  ParkingWorld world;
  constexpr std::int64_t kJobs = 200;
  const auto due_ms = [](std::int64_t job) { return 10'000 + job * 37 % kJobs; };
  for (std::int64_t job = 0; job < kJobs; ++job)
    world.records.push_back({.key = "a", .due_ms = due_ms(job), .has_long_delay = true});
  world.records.resize(kJobs + 2, {.key = "a"});
  world.settle_down();
  world.wait(20'000);
  world.elect_with_clock();
  world.settle_down();
  world.records.push_back({.key = "a"});
  std::vector<std::int64_t> order;
  for (std::vector<Part> got; world.settle_down(), !(got = world.take(9)).empty(); world.accept(got))
    std::ranges::copy(offsets_in(got), std::back_inserter(order));
  ASSERT_EQ(std::ssize(order), kJobs + 3);
  EXPECT_EQ(std::tuple(order[0], order[1], order.back()), std::tuple(kJobs, kJobs + 1, kJobs + 2));
  EXPECT_TRUE(std::ranges::is_sorted(order.begin() + 2, order.end() - 1, {}, due_ms));
}

TEST(PagerTest, BackOffsAndLocksEndAtTheirTimesUnderEveryLeader) {
  ParkingWorld world;
  world.is_ordered = false;
  world.records.resize(101);
  world.settle_down();
  ASSERT_EQ(records_in(world.take(101)), 101);
  for (Offset job(0); job < Offset(100); ++job) {
    if (job.value % 2 == 0) {
      world.back_off(job, 20'000);
    } else {
      world.accept({{job, job}});
    }
  }
  for (int round = 0; round < 4; ++round) {
    world.settle_down();
    EXPECT_LE(world.window().ranges().size(), 12U);
    EXPECT_EQ(std::pair(world.counts().backing_off, world.index().ready()),
              std::pair(std::int64_t{50}, std::int64_t{0}));
    world.wait(4'999);
    world.elect_with_clock();
  }
  world.wait(5);
  std::int64_t again = 0;
  for (std::vector<Part> got; world.settle_down(), !(got = world.take(9)).empty(); world.accept(got)) {
    again += records_in(got);
    EXPECT_EQ(got.front().deliveries, 2);
  }
  EXPECT_EQ(again, 50);
  world.wait(9'998);
  EXPECT_EQ(world.window().acquired_records(), 1);
  world.wait(1);
  EXPECT_EQ(world.window().acquired_records(), 0);
}

TEST(PagerTest, AWantedJobComesBackAndADeletionEndsWholePages) {
  ParkingWorld world;
  world.records.resize(60, {.due_ms = 900'000});
  world.settle_down();
  ASSERT_EQ(world.window().part_from(Offset(31)).state, State::kParked);
  EXPECT_EQ(world.window().unfinished_in(Offset(0), Offset(60)), 60);
  world.wanted = {Offset(31)};
  world.settle_down();
  EXPECT_EQ(world.window().part_from(Offset(31)).state, State::kAvailable);
  const std::size_t pages_read = world.pages_read;
  world.accept({{Offset(0), Offset(59)}});
  world.commit();
  EXPECT_EQ(world.replicated.live_pages_in(Index(1), Index(world.log.size())), 0);
  EXPECT_EQ(world.pages_read, pages_read);
}

TEST(PagerTest, TheJobsOfALostPageComeBackFromTheirRecords) {
  ParkingWorld world;
  for (int i = 0; i < 40; ++i) world.records.push_back({.key = i % 2 == 0 ? "a" : "b"});
  world.settle_down();
  const auto pages = world.window().parked().pages();
  const Index lost = std::next(pages.begin(), 3)->first;
  OffsetBitmap elsewhere;
  for (const auto& [index, page] : pages) {
    const Change written = world.change_at(index);
    for (const Row& row : written.page.value().rows)
      if (index != lost) elsewhere.insert(row.offset);
  }
  const Change change = without_page("g", world.window(), lost, elsewhere);
  EXPECT_EQ(records_in(change.parts), pages.at(lost).summary.rows);
  world.leader.drop_index("g");
  world.propose(change);
  EXPECT_FALSE(world.window().parked().pages().contains(lost));
  for (std::int64_t job = 0; job < 40; job += 2) {
    world.settle_down();
    const std::vector<Part> got = world.take(9);
    ASSERT_THAT(offsets_in(got), testing::ElementsAre(job, job + 1));
    world.accept(got);
  }
}

TEST(PagerTest, AJobThatIsGivenBackGoesBehindTheOthers) {
  ParkingWorld world;
  world.records.resize(4);
  world.settle_down();
  std::vector<std::int64_t> order;
  for (int i = 0; i < 8; ++i) {
    const Offset job = world.take(1).at(0).first;
    order.push_back(job.value);
    const std::vector<Part> verdict{{job, job, job < Offset(2) ? State::kAvailable : State::kFinished}};
    if (job < Offset(2)) world.index().put_behind(verdict);
    world.change(verdict);
  }
  EXPECT_THAT(order, testing::ElementsAre(0, 1, 2, 3, 0, 1, 0, 1));
}

TEST(PagerTest, TheNextLeaderNeedNotReadALongRunOfPlainJobs) {
  ParkingWorld world;
  world.records.resize(12'000);
  world.records.push_back({.key = "a"});
  world.settle_down();
  const auto run = world.index().take_plain_run(world.window());
  ASSERT_EQ(run, (PlainRun{Offset(0), Offset(11'999), true}));
  world.propose({.group = "g", .start = {}, .lock = {}, .parts = {}, .plain = run});
  world.accept(world.take(10));
  world.commit();
  EXPECT_EQ(world.replicated.find("g")->plain_until(Offset(10), true), Offset(11'999));
  EXPECT_EQ(world.replicated.find("g")->plain_until(Offset(9), true), std::nullopt);
}

}  // namespace
}  // namespace kontiki::share
