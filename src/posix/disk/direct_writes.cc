#include "posix/disk/direct_writes.h"

#include "posix/disk/disk_calls.h"
#include "posix/disk/disk_error.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {
namespace {

// The allocator gives larger blocks back to the system at once.
constexpr std::size_t kDirectWriteBytesMax = 4U << 20;

// The device gets a larger write in parts, which the kernel does not do without waiting.
constexpr std::size_t kSubmittedBytesMax = 256U << 10;

constexpr std::uint64_t kReservedAheadBytes = 1U << 20;

bool is_durable(const DurableWrite& write) {
  return write.result == std::ssize(write.pages);
}

// These say that the kernel does not write in this way. They say nothing about the device.
bool is_refusal(std::int64_t error) {
  return error == EAGAIN || error == EINTR || error == EINVAL || error == EOPNOTSUPP;
}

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
  // A larger page of the cache could hold bytes of a direct write and of another one. Linux then fails the next sync.
  if (std::cmp_greater(std::max<long>(::sysconf(_SC_PAGESIZE), volume.f_bsize), kPageBytes)) return nullptr;
  const int direct = open_direct(file, O_WRONLY);
  return direct < 0 ? nullptr : std::make_unique<DirectWrites>(file, direct);
}

bool DirectWrites::read_page(std::uint64_t at, std::byte* into) {
  if (!last_.bytes.empty() && last_.at == at) {
    std::memcpy(into, last_.bytes.data(), kPageBytes);
    return true;
  }
  if (at < added_end_) {
    settle();
    if (!finish()) return false;
  }
  std::memset(into, 0, kPageBytes);
  for (std::size_t have = 0; have < kPageBytes;) {
    const ssize_t n = retried(
        [&] { return ::pread(file_, into + have, kPageBytes - have, static_cast<off_t>(at + have)); });
    if (n <= 0) return n == 0;
    have += static_cast<std::size_t>(n);
  }
  return true;
}

// A full disk must show now: the sync cannot be repeated. Each reservation costs the next sync a write of the inode, so
// it includes some of the bytes that the file has behind `end`.
bool DirectWrites::reserve(std::uint64_t begin, std::uint64_t end) {
  if (begin >= reserved_begin_ && end <= reserved_end_) return true;
  struct stat info{};
  if (::fstat(file_, &info) != 0) return false;
  end = std::clamp(static_cast<std::uint64_t>(info.st_size), end, end + kReservedAheadBytes);
  const auto allocate = [&] {
    return ::fallocate(file_, 0, static_cast<off_t>(begin), static_cast<off_t>(end - begin));
  };
  if (retried(allocate) != 0) return false;
  reserved_begin_ = begin;
  reserved_end_ = end;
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
  if (!reserve(first_page, pages_end)) return false;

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

bool DirectWrites::submit(DurableWrites& by, std::move_only_function<void(bool)> ended) {
  const std::lock_guard lock(mutex_);
  if (error_ || waiting_.size() != 1 || waiting_.front().bytes.size() > kSubmittedBytesMax) return false;
  auto write = std::make_shared<DurableWrite>(DurableWrite{waiting_.front().at, waiting_.front().bytes});
  write->ended = [self = shared_from_this(), write, ended = std::move(ended)]() mutable {
    if (self->submitted_ == write) self->settle();
    ended(is_durable(*write));
  };
  if (!by.submit(direct_.number(), write)) {
    write->ended = nullptr;
    return false;
  }
  submitted_ = std::move(write);
  submitted_by_ = &by;
  return true;
}

void DirectWrites::settle() {
  if (submitted_ == nullptr) return;
  const auto write = std::exchange(submitted_, nullptr);
  if (!write->result) submitted_by_->await(*write);
  const std::lock_guard lock(mutex_);
  if (is_durable(*write)) waiting_.erase(waiting_.begin());
  // A failed write or sync is never retried.
  const std::int64_t error = -write->result.value_or(0);
  if (error > 0 && !is_refusal(error)) error_ = disk_error_of(static_cast<int>(error));
}

env::DiskResult<void> DirectWrites::finish() {
  const std::lock_guard lock(mutex_);
  for (const Pages& pages : std::exchange(waiting_, {})) {
    if (error_) break;
    int error = write_whole(direct_.number(), pages.at, pages.bytes.bytes());
    // The blocks of this device are larger than a page.
    if (error == EINVAL) error = write_whole(file_, pages.at, pages.bytes.bytes());
    if (error != 0) error_ = disk_error_of(error);
    DiskCalls::step_here();
  }
  // A lack of room is no longer of the kind that a caller may wait out.
  if (error_) return unexpected(*error_ == env::DiskError::kNoSpace ? env::DiskError::kIo : *error_);
  return {};
}

env::DiskResult<void> DirectWrites::before_change(std::uint64_t at) {
  reserved_end_ = std::min(reserved_end_, at);  // the change may be a cut
  if (at >= added_end_) return {};
  settle();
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
