// Work in the background counts as stuck when it hangs alone, and never on a disk that is only busy.
#include "posix/disk/disk_calls.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>

namespace kontiki::posix {
namespace {

class DiskCallsTest : public testing::Test {
 protected:
  static constexpr std::int64_t kSecond = 1'000'000;
  struct SetClock final : env::Clock {
    std::int64_t monotonic_us() const override { return now_us; }
    std::int64_t wall_ms() const override { return 0; }
    std::int64_t core_wait_us() const override { return 0; }
    std::int64_t now_us = kSecond;
  };
  void calls_of(std::int64_t each_us, int count) {
    for (; count > 0; --count) {
      const DiskCalls::Call other(calls);
      clock->now_us += each_us;
    }
  }

  std::shared_ptr<SetClock> clock = std::make_shared<SetClock>();
  std::shared_ptr<DiskCalls> calls = std::make_shared<DiskCalls>(clock);
};

TEST_F(DiskCallsTest, ACallHangsWhileQuickOnesPassIt) {
  std::optional<DiskCalls::Call> hanging(std::in_place, calls);
  calls_of(kSecond / 100, 1200);
  EXPECT_EQ(calls->stuck_us(), 12 * kSecond);
  hanging.reset();
  EXPECT_EQ(calls->stuck_us(), 0);
}

TEST_F(DiskCallsTest, ACallWaitsAmongSlowOnes) {
  const DiskCalls::Call waiting(calls);
  calls_of(2 * kSecond, 30);
  EXPECT_EQ(calls->stuck_us(), 0);
}

TEST_F(DiskCallsTest, ALongCallMovesAndAnotherWaitsBehindIt) {
  const DiskCalls::CallHere moving(calls);
  const DiskCalls::Call behind(calls);
  for (int step = 0; step < 100; ++step) {
    clock->now_us += kSecond / 2;
    ASSERT_EQ(calls->stuck_us(), kSecond / 2);
    DiskCalls::step_here();
  }
}

TEST_F(DiskCallsTest, ASyncGetsTimeForItsBytes) {
  const DiskCalls::Call sync(calls, 20 * DiskCalls::kSlowestBytesPerSecond);
  clock->now_us += 20 * kSecond;
  EXPECT_EQ(calls->stuck_us(), 0);
  clock->now_us += 10 * kSecond;
  EXPECT_EQ(calls->stuck_us(), 10 * kSecond);
}

}  // namespace
}  // namespace kontiki::posix
