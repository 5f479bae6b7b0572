// Disk and File: durable bytes. Written bytes are visible to read() at once, and survive a power loss only
// after a sync; a new, renamed or removed name only after sync_dir of its folder. One File is used by one
// shard. Errors are returned, never retried here. After a failed sync the file's unsynced content is unknown.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "env/executor.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace kontiki::env {

enum class DiskError : std::uint8_t {
  kNotFound,
  kExists,
  kDenied,
  kNoSpace,
  kIo,
  kUnreadable,  // the device did not give bytes that it should have: it may again, or have lost them
  kNotCached,   // only the device has it, and the read was not to wait for that
};
const char* to_string(DiskError error);

template <typename T>
using DiskResult = Result<T, DiskError>;

struct ByteRange {
  std::uint64_t at = 0;
  std::uint64_t bytes = 0;
};

class File {
 public:
  virtual ~File() = default;  // closes, does not sync
  // Writes the pieces one after the other from byte `at` on, growing the file as needed. All or an error.
  virtual DiskResult<void> write(std::uint64_t at, std::span<const Slice> pieces) = 0;
  // As write, for many bytes that are synced next and hardly read soon. They may bypass the system's memory. Then
  // they are lost without a sync, other Files see them only after it, and the file grows by zeros to a whole page.
  virtual DiskResult<void> write_direct(std::uint64_t at, std::span<const Slice> pieces) {
    return write(at, pieces);
  }
  // A hint: direct writes will make the file this long, so it may get its room in one piece. The size stays.
  virtual void reserve(std::uint64_t bytes) = 0;
  // A hint: the file grows no more, so reserved room behind its end may go back.
  virtual void drop_reserved() = 0;
  // Reads up to into.size() bytes from byte `at` on; fewer only at the end of the file.
  virtual DiskResult<std::size_t> read(std::uint64_t at, std::span<std::byte> into) = 0;
  // As read, without waiting for the device: only as far as the bytes are in the system's memory, kNotCached
  // if the first is not.
  virtual DiskResult<std::size_t> read_cached(std::uint64_t at, std::span<std::byte> into) = 0;
  // Brings a piece of the file into the system's memory, off the shard, and copies its beginning to `into`,
  // as much as fits. `done` runs on `executor` and gets that; fewer bytes if the file ends there or cannot be
  // read, which is for the next read() to find.
  virtual void cache_async(std::uint64_t at, std::size_t bytes, Buffer into, Executor& executor,
                           std::move_only_function<void(Slice)> done) = 0;
  // Says that workers wait for the next load. The disk may otherwise begin its loads slowly, to spare the flushes.
  virtual void hurry_loads() {}
  // Reads many bytes that nobody will read again soon, off the shard. They may bypass the system's memory. `done` is
  // as for cache_async.
  virtual void read_direct_async(std::uint64_t at, std::size_t bytes, Executor& executor,
                                 std::move_only_function<void(Slice)> done) {
    cache_async(at, bytes, Buffer(bytes), executor, std::move(done));
  }
  // As read, off the shard. `done` runs on `executor`; the File may be closed before.
  virtual void read_async(ByteRange range, Executor& executor,
                          std::move_only_function<void(DiskResult<Slice>)> done) = 0;
  virtual DiskResult<std::uint64_t> size() = 0;
  virtual DiskResult<void> truncate(std::uint64_t size) = 0;
  // fdatasync. Blocks the shard: for start-up and rare work only. Once a sync of this File has failed, of
  // either kind, all that end later fail, too: what it covered may never be durable.
  virtual DiskResult<void> sync() = 0;
  // fdatasync off the shard; `done` runs on `executor`. Covers every write() that returned before the call.
  // The File must stay open until then.
  virtual void sync_async(Executor& executor, std::move_only_function<void(DiskResult<void>)> done) = 0;
  // Gives back the space of these bytes, off the shard, since each hole may wait for the device. They then read as
  // zeros, or as before where the file system has no holes. The size stays. `done` runs on `executor`; the File may
  // be closed before. Requires: the file is not written to any more.
  virtual void punch_async(std::vector<ByteRange> holes, Executor& executor,
                           std::move_only_function<void(DiskResult<void>)> done) = 0;
  // A hint: what was synced of this file will hardly be read soon, so the system need not keep it in memory.
  virtual void drop_cache() = 0;
};

// Of the volume that holds a folder.
struct DiskSpace {
  std::uint64_t total_bytes = 0;
  std::uint64_t usable_bytes = 0;  // that this process could still write
};

enum class OpenMode : std::uint8_t { kRead, kWrite, kCreate /* read and write; made if missing */ };

class Disk {
 public:
  virtual ~Disk() = default;
  virtual DiskResult<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual DiskResult<void> remove(const std::string& path) = 0;  // a file
  // A folder and all below; fine if missing.
  virtual DiskResult<void> remove_all(const std::string& path) = 0;
  // Removes what is in a folder by now, off the shard and one file after the other: to give back the space of
  // large ones takes the file system long. Who has one open may find it cut. What cannot be removed stays
  // until the next call, and so does what is left when the process ends.
  virtual void empty_async(const std::string& dir) = 0;
  virtual DiskResult<void> rename(const std::string& from, const std::string& to) = 0;  // replaces `to`
  // With parents; fine if present; durable at once.
  virtual DiskResult<void> make_dirs(const std::string& path) = 0;
  virtual DiskResult<std::vector<std::string>> list(const std::string& dir) = 0;  // names, sorted
  virtual DiskResult<void> sync_dir(const std::string& dir) = 0;
  virtual DiskResult<DiskSpace> space(const std::string& dir) = 0;
};

}  // namespace kontiki::env
