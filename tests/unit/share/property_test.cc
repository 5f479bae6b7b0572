// Random histories of a share group beside a model that keeps every record by itself: leaders change, locks
// end, members leave, the log is cut. From seeds.
#include "base/prng.h"
#include "unit/share/world.h"

#include <gtest/gtest.h>

#include <map>

namespace kontiki::share {
namespace {

struct Record {
  State state = State::kAvailable;
  int deliveries = 0;
  std::string member = {};
  friend bool operator==(const Record&, const Record&) = default;
};
using Records = std::map<std::int64_t, Record>;  // those that were touched

Records records_of(const Window& window) {
  Records records;
  for (std::int64_t at = 0; at < window.start().value; ++at) records[at] = {.state = State::kFinished};
  for (const auto& [first, range] : window.ranges())
    for (Offset at = first; at <= range.last; ++at)
      records[at.value] = {range.state, range.deliveries, range.holder ? range.holder->member : ""};
  return records;
}

// What the header of Window promises.
void check_shape(const Window& window) {
  Offset next = window.start();
  std::int64_t acquired = 0, finished = 0;
  std::size_t locks = 0;
  for (const auto& [first, range] : window.ranges()) {
    ASSERT_EQ(first, next);
    ASSERT_GE(range.last, first);
    next = range.last + 1;
    if (range.state == State::kAcquired) acquired += next - first;
    if (range.state == State::kFinished) finished += next - first;
    if (range.until_ms == kNoDeadline) continue;
    ++locks;
    ASSERT_TRUE(window.deadlines().contains({range.until_ms, first}));
  }
  ASSERT_EQ(next, window.end());
  ASSERT_EQ(acquired, window.acquired_records());
  ASSERT_EQ(finished, window.finished_records());
  ASSERT_EQ(locks, window.deadlines().size());
  ASSERT_TRUE(window.ranges().empty() || window.ranges().begin()->second.state != State::kFinished);
}

class History {
 public:
  explicit History(std::uint64_t seed) : prng_(seed) {
    world_.settings.delivery_count_limit = static_cast<std::int32_t>(2 + prng_.below(5));
    world_.settings.partition_max_record_locks = 30;
    world_.begin("g", Offset(0));
    world_.commit();
  }

  void step() {
    const std::string member(1, static_cast<char>('a' + prng_.below(4)));
    switch (prng_.below(12)) {
      case 0:
        world_.end = world_.end + static_cast<std::int64_t>(prng_.below(40));
        break;
      case 1:
        if (prng_.chance(1, 4)) world_.emptied.insert(world_.end.value / world_.batch + 1);
        break;
      case 2:
        if (prng_.chance(1, 8)) cut();
        break;
      case 3:
        if (prng_.chance(1, 4)) lose_the_lead();
        break;
      case 4:
        world_.give_up("g", member);
        break;
      case 5:
        expire();
        break;
      case 6:
      case 7:
      case 8:
        acquire(member);
        break;
      default:
        acknowledge(member);
        break;
    }
    if (prng_.chance(1, 2)) world_.commit(1 + prng_.below(3));
    check();
  }

  std::int64_t finished() const { return world_.replicated.find("g")->start().value; }
  std::size_t delivered() const { return delivered_; }

 private:
  const Window& live() const { return *world_.leader.live().find("g"); }

  void acquire(const std::string& member) {
    const Records before = records_of(live());
    std::size_t count = 0;
    const std::size_t records_max = 1 + prng_.below(15);
    for (const Part& part : world_.acquire("g", member, static_cast<std::int64_t>(records_max)))
      for (Offset at = part.first; at <= part.last; ++at, ++count) {
        const auto was = before.find(at.value);
        const Record record = was == before.end() ? Record() : was->second;
        ASSERT_EQ(record.state, State::kAvailable) << "offset " << at.value;
        ASSERT_EQ(part.deliveries, record.deliveries + 1);
        ASSERT_LE(part.deliveries, world_.settings.delivery_count_limit);
        ASSERT_GE(at, world_.log_start);
        ASSERT_FALSE(world_.emptied.contains(at.value / world_.batch));
      }
    ASSERT_LE(count, records_max);
    delivered_ += count;
    const Window::Held* held = live().held_by(member);
    ASSERT_LE(held == nullptr ? 0 : held->records, world_.settings.partition_max_record_locks);
  }

  void acknowledge(const std::string& member) {
    const Records before = records_of(live());
    const Offset first(
        static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(live().end().value + 3))));
    Acknowledgement one{first, first + static_cast<std::int64_t>(prng_.below(6)), {}};
    const auto types = prng_.chance(1, 2) ? 1 : static_cast<std::size_t>(one.last - one.first + 1);
    for (std::size_t i = 0; i < types; ++i) one.types.push_back(static_cast<std::int8_t>(prng_.below(5)));
    bool is_right = one.last < std::max(live().end(), std::max(live().start(), world_.log_start));
    for (Offset at = std::max({first, live().start(), world_.log_start}); is_right && at <= one.last; ++at)
      is_right = before.at(at.value).member == member;
    const auto refused = world_.acknowledge("g", member, {one});
    ASSERT_EQ(refused.has_value(), !is_right) << (refused ? refused->message : "");
    if (refused) {
      ASSERT_EQ(records_of(live()), before);
    }
  }

  void cut() {
    const auto room = static_cast<std::uint64_t>(world_.end - world_.log_start);
    world_.log_start = world_.log_start + static_cast<std::int64_t>(prng_.below(room + 1));
  }

  void lose_the_lead() {
    const Records replicated = records_of(*world_.replicated.find("g"));
    world_.elect();
    ASSERT_EQ(records_of(live()), replicated);
  }

  // Only what nobody holds any more comes back.
  void expire() {
    const Records before = records_of(live());
    std::set<std::int64_t> ended;
    const std::int64_t ms = 1 + static_cast<std::int64_t>(prng_.below(20'000));
    for (const auto& [first, range] : live().ranges())
      for (Offset at = first; at <= range.last; ++at)
        if (range.until_ms <= world_.now_ms + ms) ended.insert(at.value);
    world_.wait(ms);
    for (const auto& [at, record] : records_of(live())) {
      const Record& was = before.at(at);
      ASSERT_EQ(record.state == State::kAcquired, was.state == State::kAcquired && !ended.contains(at));
      if (record.state == State::kAvailable) {
        ASSERT_EQ(record.deliveries, was.deliveries);
      }
    }
  }

  void check() {
    check_shape(live());
    const Window& replicated = *world_.replicated.find("g");
    check_shape(replicated);
    ASSERT_GE(replicated.start(), start_);
    start_ = replicated.start();
    // What is finished stays so.
    Records now = records_of(replicated);
    for (const std::int64_t at : finished_) ASSERT_EQ(now[at].state, State::kFinished) << at;
    for (const auto& [at, record] : now)
      if (record.state == State::kFinished) finished_.insert(at);
    if (world_.applied == world_.log.size()) {
      ASSERT_EQ(now, records_of(live()));
      for (const auto& [first, range] : live().ranges())
        ASSERT_EQ(range.until_ms != kNoDeadline, range.state == State::kAcquired) << first.value;
    }
    Groups restored;
    const Slice saved = state_of(world_.replicated);
    ByteReader in(saved.bytes());
    ASSERT_TRUE(restored.read(in) && in.at_end());
    ASSERT_EQ(state_of(restored), saved);
    ASSERT_EQ(restored.ranges(), world_.replicated.ranges());
  }

  Prng prng_;
  World world_;
  Offset start_{0};
  std::set<std::int64_t> finished_;
  std::size_t delivered_ = 0;
};

TEST(SharePropertyTest, EveryRecordHasOneHolderAtMostAndIsFinishedForGood) {
  std::int64_t finished = 0;
  std::size_t delivered = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    for (int i = 0; i < 200 && !testing::Test::HasFatalFailure(); ++i) history.step();
    if (testing::Test::HasFatalFailure()) return;
    finished += history.finished();
    delivered += history.delivered();
  }
  EXPECT_GT(finished, 1'000);
  EXPECT_GT(delivered, 3'000u);
}

}  // namespace
}  // namespace kontiki::share
