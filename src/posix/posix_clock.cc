#include "posix/posix_clock.h"

#include "base/check.h"
#include "posix/descriptor.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <fcntl.h>

namespace kontiki::posix {
namespace {

std::int64_t nanoseconds(clockid_t clock) {
  timespec t{};
  if (clock_gettime(clock, &t) != 0) fatal(Reason::kClock, "the system clock cannot be read");
  return std::int64_t{t.tv_sec} * 1'000'000'000 + t.tv_nsec;
}

}  // namespace

std::int64_t PosixClock::monotonic_us() const {
  return nanoseconds(CLOCK_MONOTONIC) / 1000;
}
std::int64_t PosixClock::wall_ms() const {
  return nanoseconds(CLOCK_REALTIME) / 1'000'000;
}

// The file has the nanoseconds on a core, and then those in the run queue.
std::int64_t PosixClock::core_wait_us() const {
  thread_local const Descriptor times(::open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC));
  std::array<char, 64> text{};
  char* const end = text.data() + std::max<ssize_t>(::pread(times.number(), text.data(), text.size(), 0), 0);
  const char* const blank = std::find(text.data(), end, ' ');
  std::int64_t waited_ns = 0;
  if (blank != end) std::from_chars(blank + 1, end, waited_ns);
  return waited_ns / 1000;
}

}  // namespace kontiki::posix
