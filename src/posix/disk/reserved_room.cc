#include "posix/disk/reserved_room.h"

#include "posix/descriptor.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace kontiki::posix {
namespace {

constexpr off_t kStatBlockBytes = 512;
constexpr off_t kSizePerRestMax = 16;

}  // namespace

void reserve_room(int file, std::uint64_t bytes) {
  const auto allocate = [&] { return ::fallocate(file, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes)); };
  // A call that fails may have taken the last room of the disk.
  if (retried(allocate) != 0) drop_room_behind_end(file);
}

void drop_room_behind_end(int file) {
  struct stat info{};
  if (::fstat(file, &info) != 0) return;
  const off_t rest = info.st_blocks * kStatBlockBytes - info.st_size;
  if (rest > info.st_size / kSizePerRestMax) retried([&] { return ::ftruncate(file, info.st_size); });
}

}  // namespace kontiki::posix
