// A direct read of PosixDisk gives the file's bytes, and leaves none of them in the page cache.
#include "base/prng.h"
#include "posix/descriptor.h"
#include "posix/disk/page_cache.h"
#include "posix/disk/posix_disk.h"
#include "unit/posix/loop.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <string>

namespace kontiki::posix {
namespace {

class DirectReadsTest : public testing::Test {
 protected:
  static constexpr std::size_t kFileBytes = 300'001;

  // The build folder is on a real disk more often than /tmp.
  DirectReadsTest() {
    std::string name = "kontiki-direct-XXXXXX";
    folder = ::mkdtemp(name.data());
    file = *disk.open(folder + "/kept", env::OpenMode::kCreate);
    for (char& c : text) c = static_cast<char>(prng.below(256));
    const Slice all = Slice::copy_of(text);
    EXPECT_TRUE(file->write(0, std::span(&all, 1)));
  }
  ~DirectReadsTest() override { std::filesystem::remove_all(folder); }

  std::string read(std::uint64_t at, std::size_t bytes) {
    Awaited<Slice> done;
    file->read_direct_async(at, bytes, loop.executor(), [&](Slice got) { done.set(std::move(got)); });
    return std::string(done.wait().value_or(Slice()).text());
  }

  Loop loop;
  std::string folder;
  PosixDisk disk;
  std::unique_ptr<env::File> file;
  Prng prng{1};
  std::string text = std::string(kFileBytes, '\0');
};

TEST_F(DirectReadsTest, AnyPlaceCanBeReadAlsoBeforeASync) {
  for (int i = 0; i < 50; ++i) {
    const std::size_t at = prng.below(kFileBytes);
    const std::size_t bytes = 1 + prng.below(kFileBytes - at);
    ASSERT_TRUE(read(at, bytes) == text.substr(at, bytes)) << bytes << " bytes at " << at;
  }
  EXPECT_TRUE(read(0, kFileBytes) == text);
}

TEST_F(DirectReadsTest, AReadBeyondTheEndIsShort) {
  EXPECT_EQ(read(kFileBytes - 3, 10'000), text.substr(kFileBytes - 3));
  EXPECT_EQ(read(kFileBytes + 10'000, 10), "");
}

TEST_F(DirectReadsTest, ThePageCacheStaysEmpty) {
  ASSERT_TRUE(file->sync());
  file->drop_cache();
  const Descriptor other(::open((folder + "/kept").c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
  if (other.number() < 0 || cached_prefix(other.number(), 5000, 200'000) != 0)
    GTEST_SKIP() << "this system has no direct reads, or does not tell what is in its page cache";
  EXPECT_TRUE(read(5000, 200'000) == text.substr(5000, 200'000));
  EXPECT_EQ(cached_prefix(other.number(), 5000, 200'000), 0U);
}

}  // namespace
}  // namespace kontiki::posix
