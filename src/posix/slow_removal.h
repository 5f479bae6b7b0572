// Removes files piece by piece, with pauses, so that flushes of other files do not wait: to remove a file of
// 1 GiB at once takes ext4 0.3 s. Called by PosixDisk, on a thread of its own.
#pragma once

#include <atomic>
#include <string>

namespace kontiki::posix {

// Shared between the thread that removes and those that give it work.
struct Removals {
  std::atomic<bool> is_over = false;
  std::atomic<int> waiting = 0;  // calls that have not begun; each shortens the pauses
};

// Removes all that is in the folder, until `is_over`. What cannot be removed stays, and the log says so.
void empty_slowly(const std::string& dir, const Removals& removals);

}  // namespace kontiki::posix
