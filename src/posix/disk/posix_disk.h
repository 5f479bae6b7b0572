// PosixDisk: files of the machine's file system by pread, pwritev and fdatasync. Owned by server/; may be used
// from every shard at once, each File by one. Outlives its Files; destroyed before the executors that its
// syncs answer on.
#pragma once

#include "env/background_disk.h"
#include "env/disk.h"
#include "posix/disk/disk_calls.h"
#include "posix/disk/disk_error.h"
#include "posix/disk/load_pacer.h"
#include "posix/disk/slow_removal.h"
#include "posix/posix_clock.h"
#include "posix/workers.h"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::posix {

class PosixDisk : public env::Disk, public env::BackgroundDisk {
 public:
  // Each sync gets a thread at once, so the flush of one shard waits neither for another shard nor for segments.
  explicit PosixDisk(std::size_t sync_threads_max = 256) : syncs_(sync_threads_max, "disk-sync") {}

  ~PosixDisk() override {
    loads_.drop_waiting();
    pacer_.end();
  }

  env::DiskResult<std::unique_ptr<env::File>> open(const std::string& path, env::OpenMode mode) override;
  env::DiskResult<void> remove(const std::string& path) override;
  env::DiskResult<void> remove_all(const std::string& path) override;
  void empty_async(const std::string& dir) override;
  env::DiskResult<void> rename(const std::string& from, const std::string& to) override;
  env::DiskResult<void> make_dirs(const std::string& path) override;
  env::DiskResult<std::vector<std::string>> list(const std::string& dir) override;
  env::DiskResult<void> sync_dir(const std::string& dir) override;
  env::DiskResult<env::DiskSpace> space(const std::string& dir) override;
  std::int64_t stuck_us() const override { return calls_->stuck_us(); }

 private:
  const std::shared_ptr<DiskCalls> calls_ = std::make_shared<DiskCalls>(std::make_shared<PosixClock>());
  LoadPacer pacer_;
  Workers syncs_;
  Workers loads_{1, "disk-load"};  // apart, since a flush must not wait for what somebody reads
  SlowRemoval removal_{calls_};
};

}  // namespace kontiki::posix
