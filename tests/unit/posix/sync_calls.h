// The test program has an fdatasync() of its own, in posix_disk_test.cc.
#pragma once

#include <atomic>
#include <functional>

namespace kontiki::posix {

inline std::atomic<int> sync_calls = 0;
// Called once, instead of the next fdatasync().
inline std::move_only_function<int()> next_sync;

}  // namespace kontiki::posix
