#include "posix/disk/posix_disk.h"

#include "posix/asio_executor.h"
#include "posix/descriptor.h"
#include "posix/disk/direct_writes.h"
#include "posix/disk/page_cache.h"
#include "posix/disk/reserved_room.h"
#include "posix/disk/slow_removal.h"
#include "posix/posix_clock.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <mutex>
#include <optional>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {

using env::DiskError;
using env::DiskResult;
using env::OpenMode;

namespace {

constexpr std::size_t kWritePiecesPerCall = 64;  // of one pwritev

auto failed() {
  return unexpected(disk_error_of(errno));
}

auto read_failed() {
  return unexpected(errno == EIO ? DiskError::kUnreadable : disk_error_of(errno));
}

struct OpenFile : Descriptor {
  using Descriptor::Descriptor;
  std::atomic<bool> is_told = true;  // the system says what it has of the file in memory
  std::atomic<int> open_syncs = 0;   // have begun, and have not succeeded
  std::mutex syncing;
  std::optional<DiskError> sync_error;  // of the first sync that failed; guarded by syncing
};

DiskResult<void> flush(OpenFile& file, DirectWrites* direct) {
  if (direct != nullptr)
    if (auto finished = direct->finish(); !finished) return finished;
  // A failure is not retried: Linux has marked the pages clean by then, and a second call would lie. It tells
  // of the failure only once, so whoever syncs the file meanwhile waits to hear of it, too.
  const std::lock_guard lock(file.syncing);
  if (!file.sync_error && retried([&] { return ::fdatasync(file.number()); }) != 0)
    file.sync_error = disk_error_of(errno);
  if (file.sync_error) return unexpected(*file.sync_error);
  --file.open_syncs;
  return {};
}

// One call of sync_async.
struct Sync {
  std::shared_ptr<OpenFile> file;
  std::shared_ptr<DirectWrites> direct;
  // The next direct writes begin here. They cannot be submitted while the page cache has their pages.
  std::optional<std::uint64_t> uncached_from;
  Workers& threads;
  LoadPacer& pacer;
  env::Executor& executor;
  std::move_only_function<void(DiskResult<void>)> done;
  std::shared_ptr<DiskCalls> calls;
  std::uint64_t cached_bytes = 0;  // that it has to write from the page cache
};

void sync_on_thread(const std::shared_ptr<Sync>& sync) {
  sync->threads.add([sync] {
    const DiskCalls::CallHere call(sync->calls, sync->cached_bytes);
    const auto result = flush(*sync->file, sync->direct.get());
    sync->pacer.flushes(PosixClock().monotonic_us());
    sync->executor.post([result, done = std::move(sync->done)]() mutable { done(result); });
    if (sync->uncached_from)
      ::posix_fadvise(sync->file->number(), static_cast<off_t>(*sync->uncached_from), 0, POSIX_FADV_DONTNEED);
  });
}

// Requires: the waiting direct write is the only change of the file that is not durable.
bool sync_on_loop(const std::shared_ptr<Sync>& sync) {
  DurableWrites* writes = durable_writes_of(sync->executor);
  auto call = std::make_unique<DiskCalls::Call>(sync->calls);
  return writes != nullptr && sync->direct->submit(*writes, [sync, call = std::move(call)](bool is_durable) {
    if (!is_durable) return sync_on_thread(sync);
    --sync->file->open_syncs;
    sync->pacer.flushes(PosixClock().monotonic_us());
    sync->done({});
  });
}

DiskResult<std::size_t> read_from(int file, std::uint64_t at, std::span<std::byte> into) {
  std::size_t total = 0;
  while (total < into.size()) {
    const ssize_t n = retried([&] {
      return ::pread(file, into.data() + total, into.size() - total, static_cast<off_t>(at + total));
    });
    if (n < 0) return read_failed();
    if (n == 0) break;
    total += static_cast<std::size_t>(n);
  }
  return total;
}

Slice load_and_copy(OpenFile& file, std::uint64_t at, std::size_t bytes, Buffer into, LoadPacer& pacer) {
  if (!load(file.number(), at, bytes, pacer)) file.is_told = false;
  const bool is_there = cached_prefix(file.number(), at, into.size()) == into.size();
  return {into, 0, is_there ? read_from(file.number(), at, into.span()).value_or(0) : 0};
}

DiskResult<Slice> load_and_read(OpenFile& file, env::ByteRange range, LoadPacer& pacer) {
  Buffer into(static_cast<std::size_t>(range.bytes));
  if (!load(file.number(), range.at, into.size(), pacer)) file.is_told = false;
  const auto got = read_from(file.number(), range.at, into.span());
  if (!got) return unexpected(got.error());
  return Slice(into, 0, *got);
}

class PosixFile : public env::File {
 public:
  PosixFile(int descriptor, Workers& syncs, Workers& loads, LoadPacer& pacer, SlowRemoval& removal,
            std::shared_ptr<DiskCalls> calls)
      : file_(std::make_shared<OpenFile>(descriptor)),
        syncs_(syncs),
        loads_(loads),
        pacer_(pacer),
        removal_(removal),
        calls_(std::move(calls)) {}

  DiskResult<void> write(std::uint64_t at, std::span<const Slice> pieces) override {
    if (auto ready = before_change(at); !ready) return ready;
    std::size_t skip = 0;  // bytes of the first piece that a short write took
    while (!pieces.empty()) {
      if (skip == pieces.front().size()) {
        pieces = pieces.subspan(1);
        skip = 0;
        continue;
      }
      const auto n = write_some(at, pieces, skip);
      if (!n) return unexpected(n.error());
      at += *n;
      cached_bytes_ += *n;
      for (std::size_t left = *n + std::exchange(skip, 0); left > 0;) {
        if (left < pieces.front().size()) {
          skip = left;
          break;
        }
        left -= pieces.front().size();
        pieces = pieces.subspan(1);
      }
    }
    return {};
  }

  DiskResult<void> write_direct(std::uint64_t at, std::span<const Slice> pieces) override {
    if (!has_direct_writes() || !direct_->add(at, pieces)) return write(at, pieces);
    has_direct_changes_ = true;
    ++changes_;
    return {};
  }

  void reserve(std::uint64_t bytes) override {
    if (has_direct_writes()) reserve_room(file_->number(), bytes);
  }
  void drop_reserved() override { drop_room_behind_end(file_->number()); }

  DiskResult<std::size_t> read(std::uint64_t at, std::span<std::byte> into) override {
    if (auto ready = before_read(); !ready) return unexpected(ready.error());
    read_ahead(true);
    return read_from(file_->number(), at, into);
  }

  DiskResult<std::size_t> read_cached(std::uint64_t at, std::span<std::byte> into) override {
    if (auto ready = before_read(); !ready) return unexpected(ready.error());
    read_ahead(false);
    const bool is_wanted = !into.empty();
    if (file_->is_told) into = into.first(cached_prefix(file_->number(), at, into.size()));
    std::size_t total = 0;
    while (total < into.size()) {
      const iovec part{into.data() + total, into.size() - total};
      const ssize_t n = retried(
          [&] { return ::preadv2(file_->number(), &part, 1, static_cast<off_t>(at + total), RWF_NOWAIT); });
      if (n < 0 && errno == EAGAIN) break;
      // A file system that cannot tell; who is not allowed to ask; and the end of the file, which 5.9
      // and 5.10 also say where there is more.
      if (n == 0 || (n < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EPERM)))
        return read(at, into);
      if (n < 0) return read_failed();
      total += static_cast<std::size_t>(n);
    }
    if (total == 0 && is_wanted) return unexpected(DiskError::kNotCached);
    return total;
  }

  void cache_async(std::uint64_t at, std::size_t bytes, Buffer into, env::Executor& executor,
                   std::move_only_function<void(Slice)> done) override {
    load_async(executor, std::move(done), [file = file_, at, bytes, into = std::move(into), &pacer = pacer_] {
      return load_and_copy(*file, at, bytes, into, pacer);
    });
  }

  void hurry_loads() override { pacer_.hurries(PosixClock().monotonic_us()); }

  void read_direct_async(std::uint64_t at, std::size_t bytes, env::Executor& executor,
                         std::move_only_function<void(Slice)> done) override {
    load_async(executor, std::move(done), [file = file_, at, bytes, &pacer = pacer_] {
      if (auto read = load_direct(file->number(), at, bytes, pacer)) return std::move(*read);
      return load_and_copy(*file, at, bytes, Buffer(bytes), pacer);
    });
  }

  void read_async(env::ByteRange range, env::Executor& executor,
                  std::move_only_function<void(DiskResult<Slice>)> done) override {
    loads_.add([file = file_, range, ready = before_read(), &pacer = pacer_, &executor, calls = calls_,
                done = std::move(done)]() mutable {
      const DiskCalls::CallHere call(calls);
      DiskResult<Slice> got = ready ? load_and_read(*file, range, pacer) : unexpected(ready.error());
      executor.post([got = std::move(got), done = std::move(done)]() mutable { done(std::move(got)); });
    });
  }

  DiskResult<std::uint64_t> size() override {
    struct stat info{};
    if (::fstat(file_->number(), &info) != 0) return failed();
    return static_cast<std::uint64_t>(info.st_size);
  }

  DiskResult<void> truncate(std::uint64_t size) override {
    if (auto ready = before_change(size); !ready) return ready;
    if (retried([&] { return ::ftruncate(file_->number(), static_cast<off_t>(size)); }) != 0) {
      if (errno == EINVAL) return unexpected(DiskError::kDenied);  // opened for reading
      return failed();
    }
    return {};
  }

  void punch_async(std::vector<env::ByteRange> holes, env::Executor& executor,
                   std::move_only_function<void(DiskResult<void>)> done) override {
    removal_.punch(file_, std::move(holes), [&executor, done = std::move(done)](int error) mutable {
      executor.post([error, done = std::move(done)]() mutable {
        done(error == 0 ? DiskResult<void>() : unexpected(disk_error_of(error)));
      });
    });
  }

  DiskResult<void> sync() override {
    begin_sync();
    return flush(*file_, direct_.get());
  }

  void drop_cache() override { drop_full_pages(file_->number()); }

  void sync_async(env::Executor& executor, std::move_only_function<void(DiskResult<void>)> done) override {
    pacer_.flushes(PosixClock().monotonic_us());
    const auto sync = std::make_shared<Sync>(
        Sync{file_, direct_, {}, syncs_, pacer_, executor, std::move(done), calls_, cached_bytes_});
    if (has_direct_changes_) sync->uncached_from = direct_->added_end();
    const bool is_lone = has_direct_changes_ && changes_ == 1 && file_->open_syncs == 0;
    begin_sync();
    if (!is_lone || !sync_on_loop(sync)) sync_on_thread(sync);
  }

 private:
  bool has_direct_writes() {
    if (!std::exchange(has_tried_direct_, true)) direct_ = DirectWrites::of(file_->number());
    return direct_ != nullptr;
  }

  void load_async(env::Executor& executor, std::move_only_function<void(Slice)> done,
                  std::move_only_function<Slice()> load) {
    static_cast<void>(before_read());  // the next read reports a failure
    loads_.add([&executor, done = std::move(done), load = std::move(load), calls = calls_]() mutable {
      const DiskCalls::CallHere call(calls);
      executor.post([got = load(), done = std::move(done)]() mutable { done(std::move(got)); });
    });
  }

  void begin_sync() {
    if (direct_ != nullptr) direct_->settle();
    ++file_->open_syncs;
    changes_ = 0;
    cached_bytes_ = 0;
    has_direct_changes_ = false;
  }

  DiskResult<void> before_read() {
    if (direct_ == nullptr) return {};
    direct_->settle();
    return direct_->finish();
  }
  DiskResult<void> before_change(std::uint64_t at) {
    ++changes_;
    return direct_ == nullptr ? DiskResult<void>() : direct_->before_change(at);
  }

  DiskResult<std::size_t> write_some(std::uint64_t at, std::span<const Slice> pieces, std::size_t skip) {
    iovec parts[kWritePiecesPerCall];
    const std::size_t count = std::min(pieces.size(), kWritePiecesPerCall);
    for (std::size_t i = 0; i < count; ++i) {
      const Bytes bytes = pieces[i].bytes().subspan(i == 0 ? skip : 0);
      parts[i] = {const_cast<std::byte*>(bytes.data()), bytes.size()};
    }
    const ssize_t n = retried(
        [&] { return ::pwritev(file_->number(), parts, static_cast<int>(count), static_cast<off_t>(at)); });
    if (n < 0) return failed();
    if (n == 0) return unexpected(DiskError::kIo);  // of some bytes none written: would repeat for ever
    return static_cast<std::size_t>(n);
  }

  // Who does not wait says what is to be loaded; more than that is not worth what it does to the flushes.
  void read_ahead(bool on) {
    if (std::exchange(read_ahead_, on) != on)
      ::posix_fadvise(file_->number(), 0, 0, on ? POSIX_FADV_NORMAL : POSIX_FADV_RANDOM);
  }

  const std::shared_ptr<OpenFile> file_;  // shared with what is under way in the background
  std::shared_ptr<DirectWrites> direct_;  // likewise; null without direct writes
  bool has_tried_direct_ = false;
  std::uint64_t changes_ = 1;        // since the last sync began; a file may have some when it is opened
  bool has_direct_changes_ = false;  // among them
  std::uint64_t cached_bytes_ = 0;   // that they have put into the page cache
  Workers& syncs_;
  Workers& loads_;
  LoadPacer& pacer_;
  SlowRemoval& removal_;
  const std::shared_ptr<DiskCalls> calls_;
  bool read_ahead_ = true;
};

DiskResult<void> make_one_dir(const std::string& path) {
  if (::mkdir(path.c_str(), 0755) == 0) return {};
  const int error = errno;
  struct stat info{};
  if (error == EEXIST && ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode))
    return unexpected(DiskError::kExists);
  // Something in the way that is no folder reads better as "exists" than as "not found".
  return unexpected(error == EEXIST || error == ENOTDIR ? DiskError::kIo : disk_error_of(error));
}

std::string parent_of(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path().string();
  return parent.empty() ? "." : parent;
}

}  // namespace

DiskResult<std::unique_ptr<env::File>> PosixDisk::open(const std::string& path, OpenMode mode) {
  int flags = O_CLOEXEC;
  switch (mode) {
    case OpenMode::kRead:
      flags |= O_RDONLY;
      break;
    case OpenMode::kWrite:
      flags |= O_RDWR;
      break;
    case OpenMode::kCreate:
      flags |= O_RDWR | O_CREAT;
      break;
  }
  const int descriptor = retried([&] { return ::open(path.c_str(), flags, 0644); });
  if (descriptor < 0) return failed();
  return std::make_unique<PosixFile>(descriptor, syncs_, loads_, pacer_, removal_, calls_);
}

DiskResult<void> PosixDisk::remove(const std::string& path) {
  if (::unlink(path.c_str()) != 0) return failed();
  return {};
}

DiskResult<void> PosixDisk::remove_all(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return unexpected(disk_error_of(error.value()));
  return {};
}

void PosixDisk::empty_async(const std::string& dir) {
  removal_.empty(dir);
}

DiskResult<void> PosixDisk::rename(const std::string& from, const std::string& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return failed();
  return {};
}

DiskResult<void> PosixDisk::make_dirs(const std::string& path) {
  std::string made;
  for (const auto& part : std::filesystem::path(path)) {
    if (part.empty()) continue;  // a trailing slash
    made = (std::filesystem::path(made) / part).string();
    if (auto result = make_one_dir(made); !result) {
      if (result.error() == DiskError::kExists) continue;
      return unexpected(result.error() == DiskError::kIo ? DiskError::kExists : result.error());
    }
    if (auto result = sync_dir(parent_of(made)); !result) return result;
  }
  return {};
}

DiskResult<std::vector<std::string>> PosixDisk::list(const std::string& dir) {
  std::error_code error;
  std::vector<std::string> names;
  auto it = std::filesystem::directory_iterator(dir, error);
  for (; !error && it != std::filesystem::directory_iterator(); it.increment(error))
    names.push_back(it->path().filename().string());
  if (error) return unexpected(disk_error_of(error.value()));
  std::sort(names.begin(), names.end());
  return names;
}

DiskResult<void> PosixDisk::sync_dir(const std::string& dir) {
  const Descriptor folder(retried([&] { return ::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
  if (folder.number() < 0) return failed();
  if (retried([&] { return ::fsync(folder.number()); }) != 0) return failed();
  return {};
}

DiskResult<env::DiskSpace> PosixDisk::space(const std::string& dir) {
  struct statvfs volume{};
  if (retried([&] { return ::statvfs(dir.c_str(), &volume); }) != 0) return failed();
  const std::uint64_t block = volume.f_frsize;
  return env::DiskSpace{block * volume.f_blocks, block * volume.f_bavail};
}

}  // namespace kontiki::posix
