// The index against a plain model of its promises, in random histories.

#include "share/index/job_index.h"

#include "base/limits.h"
#include "base/prng.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::share {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class JobIndexTest : public testing::Test {
 protected:
  struct Written {
    bool is_job = true;
    std::optional<std::string> key = {};
    std::int64_t due_ms = 0;
    std::int64_t expires_ms = kNoDeadline;
  };

  JobIndexTest() {
    world.now_ms = 1;
    world.begin("g", Offset(0));
    world.commit();
  }
  const Window& window() const { return *world.leader.live().find("g"); }
  // Reads so many further records, as the broker does.
  JobIndex& read(std::int64_t count = kNoDeadline) {
    JobIndex* index = world.leader.index("g");
    if (index == nullptr) index = &world.leader.index_anew("g");
    for (; count > 0 && index->end().value < std::ssize(log); --count) {
      const Written& next = log[static_cast<std::size_t>(index->end().value)];
      next.is_job ? index->add(window(), index->end(), {next.key, next.due_ms, next.expires_ms})
                  : index->add_none(window(), index->end());
    }
    index->advance(window(), world.now_ms, world.now_ms);
    return *index;
  }
  bool sweep() {
    Leftovers found = leftovers(world.leader.live(), "g", read(0), world.settings, Offset(0), kOffsetMax);
    return world.propose({.group = "g", .start = {}, .lock = {}, .parts = std::move(found.parts)});
  }
  std::vector<std::int64_t> take(std::int64_t count, bool several_of_a_key = false) {
    const Offset end(std::ssize(log));
    Acquisition acquisition(world.leader.live(), "g", {"m", 30'000}, world.settings, count, Offset(0),
                            {.index = &read(0), .end = end, .several_of_a_key = several_of_a_key});
    while (const auto at = acquisition.next(end)) acquisition.take(std::min(*at + 2, end - 1));
    std::vector<std::int64_t> got;
    for (const Part& part : acquisition.acquired())
      for (Offset at = part.first; at <= part.last; ++at) got.push_back(at.value);
    world.propose(std::move(acquisition).change());
    return got;
  }
  void say(std::int64_t offset, AcknowledgeType type) {
    EXPECT_FALSE(
        world.acknowledge("g", "m", {{Offset(offset), Offset(offset), {static_cast<std::int8_t>(type)}}}));
  }
  State state_of(std::int64_t offset) const { return window().part_from(Offset(offset)).state; }
  // By the promise, of the records that the index has read.
  std::vector<std::int64_t> may_go() {
    std::vector<std::int64_t> ready;
    std::set<std::string> held_keys;
    for (std::int64_t at = 0; at < read(0).end().value; ++at) {
      const Written& one = log[static_cast<std::size_t>(at)];
      if (!one.is_job || state_of(at) == State::kFinished) continue;
      const bool is_first = !one.key || held_keys.insert(*one.key).second;
      const bool is_in_time = one.due_ms < world.now_ms && one.expires_ms >= world.now_ms;
      if (is_first && is_in_time && state_of(at) == State::kAvailable) ready.push_back(at);
    }
    return ready;
  }
  std::vector<std::int64_t> ready() {
    std::vector<std::int64_t> all;
    for (const OffsetSet* set : {&read(0).fresh(), &read(0).again()})
      for (const auto& [first, last] : set->runs())
        for (Offset at = first; at <= last; ++at) all.push_back(at.value);
    std::ranges::sort(all);
    return all;
  }
  void write(Prng& prng) {
    Written& one = log.emplace_back();
    one.is_job = prng.chance(5, 6);
    if (prng.chance(2, 3)) one.key = std::to_string(prng.below(5));
    if (prng.chance(1, 4)) one.due_ms = world.now_ms + static_cast<std::int64_t>(prng.below(20'000));
    if (prng.chance(1, 5)) one.expires_ms = world.now_ms + static_cast<std::int64_t>(prng.below(40'000));
  }
  void random_step(Prng& prng) {
    const std::uint64_t step = prng.below(20);
    const Window::Held* held = window().held_by("m");
    if (step < 4) return write(prng);
    if (step < 7) return void(read(static_cast<std::int64_t>(prng.below(6))));
    if (step < 10) {
      const auto allowed = may_go();
      const auto got = take(1 + static_cast<std::int64_t>(prng.below(4)));
      EXPECT_TRUE(std::ranges::includes(allowed, got));
      EXPECT_EQ(got.empty(), allowed.empty());
    } else if (step < 15 && held != nullptr) {
      say(held->ranges.rbegin()->value, static_cast<AcknowledgeType>(1 + prng.below(3)));
    } else if (step < 17) {
      sweep();
      world.commit(prng.below(8));
    } else if (step < 19) {
      world.wait(static_cast<std::int64_t>(prng.below(5'000)));
    } else if (prng.chance(1, 3)) {
      world.elect();
    }
  }

  World world;
  std::vector<Written> log;
};

TEST_F(JobIndexTest, ExactlyTheJobsThatMayGoAreReadyAndAllEnd) {
  Prng prng(7);
  world.settings.backoff_ms = world.settings.backoff_max_ms = 1'000;
  for (int step = 0; step < 4'000; ++step) {
    random_step(prng);
    ASSERT_EQ(ready(), may_go()) << "step " << step;
  }
  for (int round = 0; round < 2'000 && window().start().value < std::ssize(log); ++round) {
    world.commit();
    world.wait(30'000);
    read();
    sweep();
    for (const std::int64_t offset : take(100)) say(offset, AcknowledgeType::kAccept);
  }
  EXPECT_EQ(window().start().value, std::ssize(log));
  EXPECT_EQ(read().size(), 0U);
}

TEST_F(JobIndexTest, SeveralOfAKeyComeOnlyOnRequestAndWithoutAGap) {
  log = {{.key = "a"}, {.key = "b"}, {.key = "a"}, {.key = "a", .due_ms = 500}, {.key = "a"}, {.key = "b"}};
  read();
  EXPECT_THAT(take(3, true), ElementsAre(0, 1, 2));
  EXPECT_THAT(take(9, true), IsEmpty());
  say(1, AcknowledgeType::kRelease);
  EXPECT_THAT(take(9), ElementsAre(1));
  const Backlog backlog = read().backlog();
  EXPECT_EQ(backlog.blocking_key, "a");
  EXPECT_EQ(std::tuple(backlog.blocking_jobs, backlog.blocked, backlog.delayed), std::tuple(3, 2, 1));
}

TEST_F(JobIndexTest, OldAndFreshJobsTakeTurnsAndSoDoTheOldOnes) {
  world.settings.delivery_count_limit = std::numeric_limits<std::int32_t>::max();
  log.resize(5);
  read();
  EXPECT_THAT(take(2), ElementsAre(0, 1));
  world.give_up("g", "m");
  std::vector<std::int64_t> order;
  for (int i = 0; i < 8; ++i) {
    order.push_back(take(1).at(0));
    say(order.back(), order.back() < 2 ? AcknowledgeType::kRelease : AcknowledgeType::kAccept);
  }
  EXPECT_THAT(order, ElementsAre(0, 2, 1, 3, 0, 4, 1, 0));
}

TEST_F(JobIndexTest, TheLastDeliveryIsAloneWithEveryLimit) {
  log.resize(6);
  read();
  world.settings.delivery_count_limit = 2;
  EXPECT_THAT(take(3), ElementsAre(0, 1, 2));
  world.give_up("g", "m");
  EXPECT_THAT(take(3), ElementsAre(0));
  world.settings.delivery_count_limit = 1;
  EXPECT_THAT(take(3), ElementsAre(3));
}

TEST_F(JobIndexTest, TheFirstJobGoesOnWithoutRoom) {
  log.resize(3, {.key = "a"});
  Change pieces{.group = "g", .start = {}, .lock = {}, .parts = {}};
  for (Offset at(3); at.value < std::int64_t{limits::kShareRangesMax} / 2 + 8; at = at + 2)
    pieces.parts.push_back({.first = at, .last = at, .state = State::kFinished});
  world.propose(pieces);
  ASSERT_LE(world.leader.live().room_of("g"), 0);
  read();
  EXPECT_THAT(take(5), ElementsAre(0));
}

}  // namespace
}  // namespace kontiki::share
