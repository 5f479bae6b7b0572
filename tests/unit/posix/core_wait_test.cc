// The clock tells how long a thread has waited for a core.
#include "posix/posix_clock.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <sched.h>
#include <thread>

namespace kontiki::posix {
namespace {

TEST(CoreWait, AThreadThatSharesItsCoreWithTwoOthersWaitsMostOfTheTime) {
  std::jthread([] {
    cpu_set_t one{};
    CPU_SET(::sched_getcpu(), &one);
    ASSERT_EQ(::sched_setaffinity(0, sizeof one, &one), 0);
    const auto spin = [](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
      }
    };
    const std::jthread first(spin), second(spin);
    const PosixClock clock;
    const std::int64_t begin_us = clock.monotonic_us();
    const std::int64_t before_us = clock.core_wait_us();
    while (clock.monotonic_us() - begin_us < 400'000) {
    }
    const std::int64_t waited_us = clock.core_wait_us() - before_us;
    EXPECT_LT(waited_us, clock.monotonic_us() - begin_us);
    EXPECT_EQ(waited_us > 160'000, std::filesystem::exists("/proc/thread-self/schedstat")) << waited_us;
  }).join();
}

}  // namespace
}  // namespace kontiki::posix
