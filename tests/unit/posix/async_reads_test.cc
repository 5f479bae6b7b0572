// A read of PosixDisk off the shard gives the file's bytes.
#include "posix/disk/posix_disk.h"
#include "unit/posix/loop.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace kontiki::posix {
namespace {

TEST(AsyncReads, GiveTheBytesUpToTheEndOfTheFile) {
  std::string name = "kontiki-async-XXXXXX";
  const std::string folder = ::mkdtemp(name.data());
  Loop loop;
  PosixDisk disk;
  const auto read = [&](env::File& file, env::ByteRange range) {
    Awaited<std::string> done;
    file.read_async(range, loop.executor(),
                    [&](env::DiskResult<Slice> got) { done.set(got ? std::string(got->text()) : "failed"); });
    return done.wait().value_or("no answer");
  };
  const auto file = *disk.open(folder + "/file", env::OpenMode::kCreate);
  const Slice text = Slice::copy_of("abcdef");
  EXPECT_TRUE(file->write(0, std::span(&text, 1)) && file->sync());
  file->drop_cache();
  EXPECT_EQ(read(*file, {1, 3}), "bcd");
  EXPECT_EQ(read(*file, {4, 100}), "ef");
  EXPECT_EQ(read(*file, {10, 100}), "");
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace kontiki::posix
