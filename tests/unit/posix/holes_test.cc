// PosixDisk punches holes on the thread that gives back space.
#include "posix/disk/posix_disk.h"
#include "unit/posix/loop.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace kontiki::posix {
namespace {

class HolesTest : public testing::Test {
 protected:
  static constexpr std::size_t kPartBytes = 64U << 10;

  HolesTest() {
    std::string name = "kontiki-holes-XXXXXX";
    folder = ::mkdtemp(name.data());
    const Slice all = Slice::copy_of(text);
    EXPECT_TRUE(open(env::OpenMode::kCreate)->write(0, std::span(&all, 1)));
  }
  ~HolesTest() override { std::filesystem::remove_all(folder); }

  std::unique_ptr<env::File> open(env::OpenMode mode) { return *disk.open(folder + "/kept", mode); }

  // The file is closed before the answer.
  env::DiskResult<void> punch(env::OpenMode mode, std::vector<env::ByteRange> holes) {
    Awaited<env::DiskResult<void>> done;
    open(mode)->punch_async(std::move(holes), loop.executor(), [&](auto result) { done.set(result); });
    return done.wait().value_or(unexpected(env::DiskError::kIo));
  }

  std::string contents() {
    Buffer into(2 * text.size());
    const std::size_t bytes = open(env::OpenMode::kRead)->read(0, into.span()).value_or(0);
    return std::string(Slice(into, 0, bytes).text());
  }

  Loop loop;
  std::string folder;
  PosixDisk disk;
  std::string text = std::string(4 * kPartBytes, 'x');
};

TEST_F(HolesTest, HolesReadAsZerosAndTheRestStays) {
  ASSERT_TRUE(punch(env::OpenMode::kWrite, {{kPartBytes, kPartBytes}, {3 * kPartBytes, kPartBytes}}));
  for (const std::size_t part : {1U, 3U}) text.replace(part * kPartBytes, kPartBytes, kPartBytes, '\0');
  EXPECT_TRUE(contents() == text);
}

TEST_F(HolesTest, AFailureIsReported) {
  const auto punched = punch(env::OpenMode::kRead, {{0, kPartBytes}});
  ASSERT_FALSE(punched);
  EXPECT_EQ(punched.error(), env::DiskError::kDenied);
  EXPECT_TRUE(contents() == text);
}

}  // namespace
}  // namespace kontiki::posix
