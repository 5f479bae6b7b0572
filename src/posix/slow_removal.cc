#include "posix/slow_removal.h"

#include "base/log.h"
#include "posix/descriptor.h"
#include "posix/posix_clock.h"

#include <algorithm>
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
#include <vector>

namespace kontiki::posix {
namespace {

constexpr off_t kPieceBytes = 8 << 20;
constexpr std::int64_t kRestPerWork = 3;

// Down to what can be removed in one go. If that fails it goes as a whole.
void shrink(const std::string& path, const Removals& removals) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC));
  struct stat info{};
  if (file.number() < 0 || ::fstat(file.number(), &info) != 0) return;
  for (off_t size = info.st_size; size > kPieceBytes && !removals.is_over;) {
    const std::int64_t begun_us = PosixClock().monotonic_us();
    size -= kPieceBytes;
    if (retried([&] { return ::ftruncate(file.number(), size); }) != 0) return;
    const std::int64_t work_us = PosixClock().monotonic_us() - begun_us;
    const std::int64_t rests = std::max<std::int64_t>(kRestPerWork - removals.waiting, 0);
    std::this_thread::sleep_for(std::chrono::microseconds(rests * work_us));
  }
}

}  // namespace

void empty_slowly(const std::string& dir, const Removals& removals) {
  std::error_code error;
  std::vector<std::filesystem::directory_entry> entries;
  for (auto it = std::filesystem::directory_iterator(dir, error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error))
    entries.push_back(*it);
  for (const auto& entry : entries) {
    const std::string path = entry.path().string();
    if (entry.symlink_status(error).type() == std::filesystem::file_type::directory) {
      empty_slowly(path, removals);
    } else {
      shrink(path, removals);
    }
    if (removals.is_over) return;
    if (std::remove(path.c_str()) != 0 && errno != ENOENT)
      log(LogLevel::kWarning, "cannot remove the unused file {}: {}", path,
          std::generic_category().message(errno));
  }
}

}  // namespace kontiki::posix
