#include "posix/direct_writes.h"

#include "posix/posix_disk.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {
namespace {

// The allocator gives larger blocks back to the system at once.
constexpr std::size_t kDirectWriteBytesMax = 4U << 20;

// Returns 0, or the error number.
int write_whole(int file, std::uint64_t at, Bytes bytes) {
  while (!bytes.empty()) {
    const ssize_t n =
        retried([&] { return ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(at)); });
    if (n <= 0) return n < 0 ? errno : EIO;
    at += static_cast<std::uint64_t>(n);
    bytes = bytes.subspan(static_cast<std::size_t>(n));
  }
  return 0;
}

}  // namespace

std::unique_ptr<DirectWrites> DirectWrites::of(int file) {
  struct statfs volume{};
  if (::fstatfs(file, &volume) != 0) return nullptr;
  if (volume.f_type != EXT4_SUPER_MAGIC && volume.f_type != XFS_SUPER_MAGIC) return nullptr;
  const int direct = open_direct(file, O_WRONLY);
  return direct < 0 ? nullptr : std::make_unique<DirectWrites>(file, direct);
}

bool DirectWrites::read_page(std::uint64_t at, std::byte* into) {
  if (!last_.bytes.empty() && last_.at == at) {
    std::memcpy(into, last_.bytes.data(), kPageBytes);
    return true;
  }
  if (at < added_end_ && !finish()) return false;
  std::memset(into, 0, kPageBytes);
  for (std::size_t have = 0; have < kPageBytes;) {
    const ssize_t n = retried(
        [&] { return ::pread(file_, into + have, kPageBytes - have, static_cast<off_t>(at + have)); });
    if (n <= 0) return n == 0;
    have += static_cast<std::size_t>(n);
  }
  return true;
}

bool DirectWrites::add(std::uint64_t at, std::span<const Slice> pieces) {
  std::uint64_t end = at;
  for (const Slice& piece : pieces) end += piece.size();
  if (end == at) return true;
  const std::uint64_t first_page = at / kPageBytes * kPageBytes;
  const std::uint64_t last_page = (end - 1) / kPageBytes * kPageBytes;
  const std::uint64_t pages_end = last_page + kPageBytes;
  std::vector<Pages> added;
  for (std::uint64_t next = first_page; next < pages_end; next = added.back().end())
    added.push_back({next, aligned_pages(std::min<std::uint64_t>(kDirectWriteBytesMax, pages_end - next))});
  const auto end_page = added.back().bytes.writable().last(kPageBytes);
  if (at != first_page && !read_page(first_page, added.front().bytes.writable().data())) return false;
  if (end != pages_end && !read_page(last_page, end_page.data())) return false;
  // A full disk must show now: the sync cannot be repeated.
  const auto reserve = [&] {
    return ::fallocate(file_, 0, static_cast<off_t>(first_page), static_cast<off_t>(pages_end - first_page));
  };
  if (retried(reserve) != 0) return false;

  std::size_t filled = at - first_page;
  for (const Slice& piece : pieces) {
    for (Bytes rest = piece.bytes(); !rest.empty();) {
      const auto room =
          added[filled / kDirectWriteBytesMax].bytes.writable().subspan(filled % kDirectWriteBytesMax);
      const std::size_t n = std::min(room.size(), rest.size());
      std::memcpy(room.data(), rest.data(), n);
      filled += n;
      rest = rest.subspan(n);
    }
  }
  last_ = {last_page, Slice::copy_of(Bytes(end_page))};
  added_end_ = std::max(added_end_, pages_end);
  const std::lock_guard lock(mutex_);
  waiting_.insert(waiting_.end(), added.begin(), added.end());
  return true;
}

env::DiskResult<void> DirectWrites::finish() {
  const std::lock_guard lock(mutex_);
  for (const Pages& pages : std::exchange(waiting_, {})) {
    if (error_) break;
    int error = write_whole(direct_.number(), pages.at, pages.bytes.bytes());
    // The blocks of this device are larger than a page.
    if (error == EINVAL) error = write_whole(file_, pages.at, pages.bytes.bytes());
    if (error != 0) error_ = disk_error_of(error);
  }
  // A lack of room is no longer of the kind that a caller may wait out.
  if (error_) return unexpected(*error_ == env::DiskError::kNoSpace ? env::DiskError::kIo : *error_);
  return {};
}

env::DiskResult<void> DirectWrites::before_change(std::uint64_t at) {
  if (at >= added_end_) return {};
  if (auto finished = finish(); !finished) return finished;
  added_end_ = 0;
  const Pages last = std::exchange(last_, {});
  if (at < last.at || at >= last.end()) return {};
  // The kernel would otherwise read the page from the device, and the shard would wait.
  const int error = write_whole(file_, last.at, last.bytes.bytes());
  if (error != 0) return unexpected(disk_error_of(error));
  return {};
}

}  // namespace kontiki::posix
