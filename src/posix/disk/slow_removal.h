// SlowRemoval: a thread that gives back the space of files piece by piece, with pauses, so that flushes of other
// files do not wait: to remove a file of 1 GiB at once takes ext4 0.3 s. Owned by PosixDisk; may be called from any
// thread. Its end leaves the remaining work undone.
#pragma once

#include "env/disk.h"
#include "posix/descriptor.h"
#include "posix/disk/disk_calls.h"
#include "posix/disk/removal_pacer.h"
#include "posix/workers.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <sys/types.h>
#include <utility>
#include <vector>

namespace kontiki::posix {

class SlowRemoval {
 public:
  explicit SlowRemoval(std::shared_ptr<DiskCalls> calls) : calls_(std::move(calls)) {}
  SlowRemoval(const SlowRemoval&) = delete;
  SlowRemoval& operator=(const SlowRemoval&) = delete;
  ~SlowRemoval();

  // Removes all that is in the folder. What cannot be removed stays, and the log says so.
  void empty(const std::string& dir);
  // `done` runs on the thread. It gets errno of the first hole that failed, or 0.
  void punch(std::shared_ptr<const Descriptor> file, std::vector<env::ByteRange> holes,
             std::move_only_function<void(int)> done);

 private:
  void add(std::move_only_function<void()> work);
  void rest(std::int64_t work_begun_us) const;
  off_t shrink(const std::string& path) const;
  void empty_now(const std::string& dir) const;
  int punch_now(int file, const std::vector<env::ByteRange>& holes) const;

  // Runs one call to the system. The rests between them are no work of the disk.
  auto watched(auto call) const {
    const DiskCalls::Call under_way(calls_);
    return call();
  }

  const std::shared_ptr<DiskCalls> calls_;
  std::atomic<bool> is_over_ = false;
  RemovalPacer pacer_;
  Workers thread_{1, "disk-remove"};
};

}  // namespace kontiki::posix
