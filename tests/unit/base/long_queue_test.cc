#include "base/long_queue.h"

#include "base/prng.h"

#include <gtest/gtest.h>

#include <deque>

namespace kontiki {
namespace {

TEST(LongQueue, HoldsTheSameElementsAsADeque) {
  Prng prng(1);
  LongQueue<int, 4> queue;
  std::deque<int> expected;
  for (int step = 0; step < 20'000; ++step) {
    const bool grows = step / 100 % 2 == 0;
    if (expected.empty() || prng.below(4) < (grows ? 3U : 1U)) {
      queue.push_back(step);
      expected.push_back(step);
    } else if (prng.below(2) == 0) {
      queue.pop_front();
      expected.pop_front();
    } else {
      queue.pop_back();
      expected.pop_back();
    }
    ASSERT_EQ(queue.size(), expected.size());
    ASSERT_EQ(queue.empty(), expected.empty());
    if (expected.empty()) continue;
    ASSERT_EQ(queue.front(), expected.front());
    ASSERT_EQ(queue.back(), expected.back());
    const std::size_t place = prng.below(expected.size());
    ASSERT_EQ(queue[place], expected[place]);
  }
}

}  // namespace
}  // namespace kontiki
