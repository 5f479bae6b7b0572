// Direct writes of PosixDisk give a file the same bytes as writes through the page cache.
#include "posix/disk/direct_writes.h"

#include "base/prng.h"
#include "posix/disk/page_cache.h"
#include "posix/disk/posix_disk.h"
#include "unit/posix/loop.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <sys/resource.h>

namespace kontiki::posix {
namespace {

class DirectWritesTest : public testing::Test {
 protected:
  // The build folder is on a real disk more often than /tmp.
  DirectWritesTest() {
    std::string name = "kontiki-direct-XXXXXX";
    folder = ::mkdtemp(name.data());
    file = *disk.open(path(), env::OpenMode::kCreate);
  }
  ~DirectWritesTest() override { std::filesystem::remove_all(folder); }
  std::string path() const { return folder + "/log"; }

  env::DiskResult<void> write(std::uint64_t at, std::size_t bytes, bool is_direct) {
    std::string text(bytes, '\0');
    for (char& c : text) c = static_cast<char>(1 + prng.below(255));
    const Slice all = Slice::copy_of(text);
    const std::size_t cut = prng.below(bytes + 1);
    const std::vector<Slice> pieces{all.sub(0, cut), Slice(), all.sub(cut)};
    const auto written = is_direct ? file->write_direct(at, pieces) : file->write(at, pieces);
    if (!written) return written;
    model.resize(std::max<std::size_t>(model.size(), at + bytes));
    model.replace(at, bytes, text);
    return {};
  }
  // Another reader finds the model's bytes, and less than a page of zeros behind them.
  void expect_model_in_file() {
    std::ifstream in(path(), std::ios::binary);
    const std::string found{std::istreambuf_iterator<char>(in), {}};
    ASSERT_GE(found.size(), model.size());
    ASSERT_LT(found.size(), model.size() + DirectWrites::kPageBytes);
    ASSERT_TRUE(found == model + std::string(found.size() - model.size(), '\0'));
  }

  std::string folder;
  PosixDisk disk;
  std::unique_ptr<env::File> file;
  Prng prng{1};
  std::string model;
};

TEST_F(DirectWritesTest, MixWithOtherWritesReadsAndCuts) {
  std::uint64_t end = 0;
  for (int step = 0; step < 600 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    const std::uint64_t kind = prng.below(12);
    if (kind < 8) {
      const std::uint64_t at = prng.chance(3, 4) ? end : prng.below(model.size() + 5000);
      const std::size_t bytes = 1 + prng.below(prng.chance(1, 2) ? 300 : 20'000);
      ASSERT_TRUE(write(at, bytes, prng.chance(2, 3)));
      end = at + bytes;
    } else if (kind == 8) {
      end = prng.below(model.size() + 1);
      model.resize(end);
      ASSERT_TRUE(file->truncate(end));
    } else if (kind == 9) {
      std::string found(model.size(), '\0');
      ASSERT_EQ(file->read(0, std::as_writable_bytes(std::span(found))).value_or(0), model.size());
      ASSERT_TRUE(found == model);
    } else {
      ASSERT_TRUE(file->sync());
      expect_model_in_file();
    }
  }
}

TEST_F(DirectWritesTest, ASyncOffTheShardWritesThemPastThePageCache) {
  constexpr std::size_t kBytes = 9'000'001;
  ASSERT_TRUE(write(0, 64, false));
  ASSERT_TRUE(write(64, kBytes, true));
  Loop loop;
  Awaited<bool> synced;
  file->sync_async(loop.executor(), [&](auto result) { synced.set(result.has_value()); });
  ASSERT_EQ(synced.wait(), true);
  const Descriptor other(::open(path().c_str(), O_RDWR | O_CLOEXEC));
  const Descriptor empty(::open((folder + "/hole").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  const bool system_tells = ::ftruncate(empty.number(), 1) == 0 && cached_prefix(empty.number(), 0, 1) == 0;
  if (system_tells && DirectWrites::of(other.number()) != nullptr) {
    EXPECT_EQ(cached_prefix(other.number(), kBytes / 2, 1), 0U);
  }
  expect_model_in_file();
}

// A limit of the file's size stands in for the full disk.
TEST_F(DirectWritesTest, ALackOfRoomShowsAtTheWriteAndNotAtTheSync) {
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &usual), 0);
  const rlimit small{100'000, usual.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &small), 0);
  EXPECT_TRUE(write(0, 50'000, true));
  EXPECT_FALSE(write(50'000, 70'000, true));
  EXPECT_TRUE(file->truncate(50'000));
  EXPECT_TRUE(file->sync());
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &usual), 0);
  ASSERT_NE(std::signal(SIGXFSZ, handler), SIG_ERR);
  expect_model_in_file();
}

}  // namespace
}  // namespace kontiki::posix
