// The room of a WAL file on a real file system.
#include "posix/disk/direct_writes.h"
#include "posix/disk/posix_disk.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <sys/stat.h>

namespace kontiki::posix {
namespace {

constexpr std::uint64_t kFileBytes = 4U << 20;

class ReservedRoom : public testing::Test {
 protected:
  void SetUp() override {
    std::string name = "kontiki-reserved-XXXXXX";
    folder = ::mkdtemp(name.data());
    file = *disk.open(path(), env::OpenMode::kCreate);
    const Descriptor probe(::open(path().c_str(), O_RDWR | O_CLOEXEC));
    if (DirectWrites::of(probe.number()) == nullptr) GTEST_SKIP() << "the file system has no direct writes";
  }
  void TearDown() override { std::filesystem::remove_all(folder); }
  std::string path() const { return folder + "/log"; }

  void append(std::size_t bytes) {
    const Slice piece = Slice::copy_of(std::string(bytes, 'x'));
    ASSERT_TRUE(file->write_direct(written, std::span(&piece, 1)));
    ASSERT_TRUE(file->sync());
    written += bytes;
  }
  std::uint64_t room() const {
    struct stat info{};
    EXPECT_EQ(::stat(path().c_str(), &info), 0);
    return static_cast<std::uint64_t>(info.st_blocks) * 512;
  }
  void expect_written_bytes() {
    std::string found(written + 1, '\0');
    ASSERT_EQ(file->read(0, std::as_writable_bytes(std::span(found))), written);
    EXPECT_EQ(found.find_first_not_of('x'), written);
  }

  std::string folder;
  PosixDisk disk;
  std::unique_ptr<env::File> file;
  std::uint64_t written = 0;
};

TEST_F(ReservedRoom, ChangesNeitherSizeNorBytes) {
  append(64U << 10);
  file->reserve(kFileBytes);
  append(128U << 10);
  EXPECT_GE(room(), kFileBytes);
  expect_written_bytes();
}

TEST_F(ReservedRoom, GoesBackIfTheFileEndsEarly) {
  file->reserve(kFileBytes);
  append(kFileBytes / 2);
  file->drop_reserved();
  EXPECT_LT(room(), written + written / 16);
  expect_written_bytes();
}

}  // namespace
}  // namespace kontiki::posix
