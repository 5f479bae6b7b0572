// The system calls that only make the broker faster, and that a seccomp filter may answer by ending the process
// (systemd's SystemCallFilter does). A process cannot read its filter, so a child process tries each call. Any thread.
#pragma once

#include <cstdint>

namespace kontiki::posix {

enum class OptionalCall : std::uint8_t { kSetScheduler, kSetAttributes, kCachestat, kIoUring, kNativeAio };

// The number of cachestat(2), which Debian's headers lack. It is the same on all architectures.
inline constexpr long kCachestatCall = 451;

// Tries the calls if there is a filter. Call it while the process is small, and has one thread.
void try_optional_calls();
// Whether the calling thread survives the call. The call may still fail.
// Under a filter that try_optional_calls() has not seen, io_uring counts as deadly and the other calls as safe.
bool survives(OptionalCall call);

}  // namespace kontiki::posix
