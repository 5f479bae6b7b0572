#include "posix/spare_memory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <thread>
#include <vector>

#ifdef KONTIKI_JEMALLOC
#include <jemalloc/jemalloc.h>
#include <sys/mman.h>
#endif

namespace kontiki::posix {
namespace {

class SpareMemoryTest : public testing::Test {
 protected:
  void seconds(int count, std::uint64_t bytes) {
    for (int i = 0; i < count; ++i) memory.second_passed(total += bytes);
  }
  SpareMemory memory;
  std::uint64_t total = 0;
};

TEST_F(SpareMemoryTest, StaysWhileThereIsTrafficAndGoesBackWhenItIsQuiet) {
  EXPECT_FALSE(memory.stays());
  seconds(100, SpareMemory::kQuietBytes - 1);
  EXPECT_FALSE(memory.stays());
  seconds(SpareMemory::kSteadySeconds - 1, SpareMemory::kBusyBytes - 1);  // topics are created, say
  EXPECT_FALSE(memory.stays());
  seconds(1, 0);
  seconds(SpareMemory::kSteadySeconds - 1, SpareMemory::kQuietBytes);
  EXPECT_FALSE(memory.stays());
  seconds(1, SpareMemory::kQuietBytes);
  EXPECT_TRUE(memory.stays());
  seconds(SpareMemory::kQuietSeconds - 1, SpareMemory::kQuietBytes - 1);
  EXPECT_TRUE(memory.stays());
  seconds(1, SpareMemory::kQuietBytes);  // it is not over: the seconds are counted anew
  seconds(SpareMemory::kQuietSeconds - 1, 0);
  EXPECT_TRUE(memory.stays());
  seconds(1, 0);
  EXPECT_FALSE(memory.stays());
}

#ifdef KONTIKI_JEMALLOC  // all builds but those with sanitizers: there is nobody to tell
template <typename T>
T setting(const char* name) {
  T value{};
  std::size_t size = sizeof value;
  EXPECT_EQ(mallctl(name, &value, &size, nullptr, 0), 0) << name;
  return value;
}

void expect_given_back(bool is_given_back) {
  const ssize_t after_ms = is_given_back ? 10'000 : -1;
  EXPECT_EQ(setting<ssize_t>("arena.0.dirty_decay_ms"), after_ms);
  EXPECT_EQ(setting<ssize_t>("arenas.dirty_decay_ms"), after_ms);
  EXPECT_EQ(setting<bool>("background_thread"), is_given_back);
}

TEST_F(SpareMemoryTest, TheAllocatorIsTold) {
  expect_given_back(true);
  seconds(1, SpareMemory::kBusyBytes);
  expect_given_back(false);
  seconds(SpareMemory::kQuietSeconds, 0);
  expect_given_back(true);
}

TEST_F(SpareMemoryTest, ALargeBlockGoesBackAtOnceAlsoUnderLoad) {
  constexpr std::size_t kBytes = 16u << 20, kPage = 4096;
  seconds(1, SpareMemory::kBusyBytes);
  void* block = mallocx(kBytes, MALLOCX_ALIGN(kPage));
  std::memset(block, 1, kBytes);
  dallocx(block, 0);
  std::vector<unsigned char> is_there(kBytes / kPage);
  ASSERT_EQ(::mincore(block, kBytes, is_there.data()), 0) << std::strerror(errno);
  EXPECT_EQ(std::ranges::count(is_there, 1), 0);
}

// The share of so many bytes from the allocator that the kernel need not give first when they are used.
double ready_share(std::size_t bytes) {
  constexpr std::size_t kPiece = 16u << 10, kPage = 4096;
  std::vector<void*> pieces(bytes / kPiece);
  std::size_t pages = 0, ready = 0;
  for (void*& piece : pieces) {
    piece = mallocx(kPiece, MALLOCX_ALIGN(kPage) | MALLOCX_TCACHE_NONE);
    std::array<unsigned char, kPiece / kPage> is_there{};
    EXPECT_EQ(::mincore(piece, kPiece, is_there.data()), 0) << std::strerror(errno);
    pages += is_there.size();
    ready += static_cast<std::size_t>(
        std::ranges::count_if(is_there, [](unsigned char page) { return (page & 1) != 0; }));
  }
  for (void* piece : pieces) dallocx(piece, MALLOCX_TCACHE_NONE);
  return static_cast<double>(ready) / static_cast<double>(pages);
}

TEST(SpareMemory, AThreadThatIsServedFindsMemoryThatIsReady) {
  const auto share_of_a_thread = [](bool is_served, std::uint64_t bytes_in_a_second) {
    double share = 0;
    std::thread([&] {
      unsigned arena = 0;  // in which nothing was freed yet
      std::size_t size = sizeof arena;
      ASSERT_EQ(mallctl("arenas.create", &arena, &size, nullptr, 0), 0);
      ASSERT_EQ(mallctl("thread.arena", nullptr, nullptr, &arena, size), 0);
      {
        SpareMemory memory;
        if (is_served) memory.serve_this_thread();
        for (std::uint64_t i = 1; i <= SpareMemory::kSteadySeconds; ++i)
          memory.second_passed(i * bytes_in_a_second);
      }  // what it had begun is done
      share = ready_share(SpareMemory::kReadyBytes * 3 / 4);
    }).join();
    return share;
  };
  EXPECT_LT(share_of_a_thread(false, SpareMemory::kQuietBytes), 0.5);
  EXPECT_LT(share_of_a_thread(true, SpareMemory::kBusyBytes), 0.5) << "nobody has time for it";
  EXPECT_GT(share_of_a_thread(true, SpareMemory::kQuietBytes), 0.95);
}
#endif

}  // namespace
}  // namespace kontiki::posix
