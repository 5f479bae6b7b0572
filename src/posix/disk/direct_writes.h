// DirectWrites: the writes of one file that bypass the page cache (O_DIRECT), which halves their CPU time. The shard
// copies the bytes into whole pages and reserves their room. The thread that syncs the file writes them, or the
// shard submits a lone write. Owned by a file of PosixDisk; only finish() may be called off the file's shard.
#pragma once

#include "env/disk.h"
#include "posix/descriptor.h"
#include "posix/disk/direct_io.h"
#include "posix/disk/durable_writes.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

namespace kontiki::posix {

class DirectWrites : public std::enable_shared_from_this<DirectWrites> {
 public:
  static constexpr std::size_t kPageBytes = kDirectPageBytes;

  // Returns null unless the file system writes directly and into reserved room, as ext4 and XFS do. `file` outlives
  // the result.
  static std::unique_ptr<DirectWrites> of(int file);
  DirectWrites(int file, int direct) : file_(file), direct_(direct) {}

  // Returns false if the caller has to write the bytes through the page cache, for example to learn that the disk is full.
  bool add(std::uint64_t at, std::span<const Slice> pieces);
  // Begins a durable write if one small write waits; returns false if it does not. `ended` runs on the loop of `by`.
  // If it gets false, the write needs finish() and a sync after all.
  bool submit(DurableWrites& by, std::move_only_function<void(bool is_durable)> ended);
  // Blocks until the submitted write has ended. Must precede finish().
  void settle();
  // Writes all that was added. After a failure every call fails.
  env::DiskResult<void> finish();
  // All added pages lie below.
  std::uint64_t added_end() const { return added_end_; }
  // Must precede each change of the file through the page cache, from byte `at` on.
  env::DiskResult<void> before_change(std::uint64_t at);

 private:
  struct Pages {
    std::uint64_t at = 0;
    Slice bytes;  // aligned to a page, in memory and in the file
    std::uint64_t end() const { return at + bytes.size(); }
  };
  bool reserve(std::uint64_t begin, std::uint64_t end);
  bool read_page(std::uint64_t at, std::byte* into);

  const int file_;
  const Descriptor direct_;
  // A copy of the last page that was added. The next write of a log begins in it, and the page cache lacks it.
  Pages last_;
  std::uint64_t added_end_ = 0;
  // These bytes have their room on the disk.
  std::uint64_t reserved_begin_ = 0;
  std::uint64_t reserved_end_ = 0;
  std::shared_ptr<DurableWrite> submitted_;  // the first of waiting_, until it is settled
  DurableWrites* submitted_by_ = nullptr;

  std::mutex mutex_;
  std::vector<Pages> waiting_;           // guarded by mutex_; bounded by the caller's bytes between two syncs
  std::optional<env::DiskError> error_;  // guarded by mutex_
};

}  // namespace kontiki::posix
