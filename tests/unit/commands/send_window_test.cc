// `produce` queues no more than its link carries within the timeout, and enough to fill a fast link.
#include "commands/sending/send_window.h"

#include <gtest/gtest.h>

namespace kontiki::commands {
namespace {

TEST(SendWindowTest, AFullWindowLeavesInTime) {
  for (const std::size_t bytes_per_ms : {8, 50, 400, 10'000}) {
    std::chrono::steady_clock::time_point now;
    SendWindow window(std::chrono::seconds(30), now);
    for (int i = 0; i < 100; ++i) {
      const std::size_t bytes = window.bytes(), ms = bytes / bytes_per_ms;
      ASSERT_LT(ms, 22'000u) << bytes_per_ms;
      window.add(bytes, now += std::chrono::milliseconds(ms));
    }
  }
}

TEST(SendWindowTest, GrowsQuicklyOnALongLink) {
  std::chrono::steady_clock::time_point now;
  SendWindow window(std::chrono::seconds(30), now);
  for (int i = 0; i < 10; ++i) window.add(window.bytes(), now += std::chrono::milliseconds(100));
  EXPECT_GT(window.bytes(), 64u << 20);
}

}  // namespace
}  // namespace kontiki::commands
