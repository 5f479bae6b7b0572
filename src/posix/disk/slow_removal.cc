#include "posix/disk/slow_removal.h"

#include "base/log.h"
#include "posix/posix_clock.h"

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {
namespace {

constexpr off_t kPieceBytes = 8 << 20;
// Smaller files get no rest. A deleted topic may have thousands, and rests would delay its large files.
constexpr off_t kSmallFileBytes = 1 << 20;

}  // namespace

SlowRemoval::~SlowRemoval() {
  thread_.drop_waiting();
  is_over_ = true;
}

void SlowRemoval::empty(const std::string& dir) {
  add([this, dir] { empty_now(dir); });
}

void SlowRemoval::punch(std::shared_ptr<const Descriptor> file, std::vector<env::ByteRange> holes,
                        std::move_only_function<void(int)> done) {
  add([this, file = std::move(file), holes = std::move(holes), done = std::move(done)]() mutable {
    done(punch_now(file->number(), holes));
  });
}

void SlowRemoval::add(std::move_only_function<void()> work) {
  pacer_.queued(PosixClock().monotonic_us());
  thread_.add([this, work = std::move(work)]() mutable {
    pacer_.begun();
    work();
  });
}

void SlowRemoval::rest(std::int64_t work_begun_us) const {
  const std::int64_t rest_us = pacer_.rest_us(work_begun_us, PosixClock().monotonic_us());
  std::this_thread::sleep_for(std::chrono::microseconds(rest_us));
}

int SlowRemoval::punch_now(int file, const std::vector<env::ByteRange>& holes) const {
  for (const env::ByteRange& hole : holes) {
    if (is_over_) break;
    const std::int64_t begun_us = PosixClock().monotonic_us();
    const auto call = [&] {
      return ::fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(hole.at),
                         static_cast<off_t>(hole.bytes));
    };
    if (watched([&] { return retried(call); }) != 0)
      return errno == EOPNOTSUPP || errno == ENOSYS ? 0 : errno;
    rest(begun_us);
  }
  return 0;
}

// Down to what can be removed in one go. If that fails it goes as a whole. Returns the bytes that are left.
off_t SlowRemoval::shrink(const std::string& path) const {
  const Descriptor file(watched([&] { return ::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC); }));
  struct stat info{};
  if (file.number() < 0 || ::fstat(file.number(), &info) != 0) return 0;
  off_t size = info.st_size;
  while (size > kPieceBytes && !is_over_) {
    const std::int64_t begun_us = PosixClock().monotonic_us();
    size -= kPieceBytes;
    const auto cut = [&] { return ::ftruncate(file.number(), size); };
    if (watched([&] { return retried(cut); }) != 0) break;
    rest(begun_us);
  }
  return size;
}

void SlowRemoval::empty_now(const std::string& dir) const {
  std::error_code error;
  std::vector<std::filesystem::directory_entry> entries;
  for (auto it = watched([&] { return std::filesystem::directory_iterator(dir, error); });
       !error && it != std::filesystem::directory_iterator(); watched([&] { it.increment(error); }))
    entries.push_back(*it);
  for (const auto& entry : entries) {
    const std::string path = entry.path().string();
    off_t bytes_left = 0;
    if (watched([&] { return entry.symlink_status(error).type(); }) ==
        std::filesystem::file_type::directory) {
      empty_now(path);
    } else {
      bytes_left = shrink(path);
    }
    if (is_over_) return;
    const std::int64_t begun_us = PosixClock().monotonic_us();
    if (watched([&] { return std::remove(path.c_str()); }) != 0 && errno != ENOENT)
      log(LogLevel::kWarning, "cannot remove the unused file {}: {}", path,
          std::generic_category().message(errno));
    if (bytes_left >= kSmallFileBytes) rest(begun_us);
  }
}

}  // namespace kontiki::posix
