// Workers start threads as work needs them.
#include "posix/workers.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>

namespace kontiki::posix {
namespace {

TEST(GrowingWorkers, WorkDoesNotWaitForWorkThatBlocks) {
  std::promise<void> last_ran;
  const std::shared_future<void> ran = last_ran.get_future().share();
  constexpr std::chrono::seconds kPatience{20};
  Workers workers(9, "test");
  for (int i = 0; i < 8; ++i)
    workers.add([&] { EXPECT_EQ(ran.wait_for(kPatience), std::future_status::ready); });
  workers.add([&] { last_ran.set_value(); });
  ran.wait();
}

}  // namespace
}  // namespace kontiki::posix
