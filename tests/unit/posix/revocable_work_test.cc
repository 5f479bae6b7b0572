#include "posix/workers.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>

namespace kontiki::posix {
namespace {

TEST(RevocableWork, NeverBeginsOnceItIsRevoked) {
  bool has_run = false;
  std::promise<void> revoked;
  {
    Workers workers(1, "test");
    workers.add([&] { revoked.get_future().wait(); });
    workers.add_revocable([&] { has_run = true; }).reset();
    revoked.set_value();
  }
  EXPECT_FALSE(has_run);
}

TEST(RevocableWork, HasEndedWhenTheRevocationReturns) {
  std::promise<void> begun;
  std::promise<void> revoked;
  const auto has_begun = begun.get_future();
  const auto is_revoked = revoked.get_future();
  std::atomic<bool> has_ended = false;
  Workers workers(1, "test");
  auto running = workers.add_revocable([&] {
    begun.set_value();
    EXPECT_EQ(is_revoked.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
    has_ended = true;
  });
  has_begun.wait();
  running.reset();
  EXPECT_TRUE(has_ended);
  revoked.set_value();
}

}  // namespace
}  // namespace kontiki::posix
