#include "posix/disk/disk_calls.h"

#include <algorithm>

namespace kontiki::posix {
namespace {

thread_local DiskCalls::Call* disk_call_of_thread = nullptr;

}  // namespace

std::int64_t DiskCalls::stuck_us() const {
  const std::lock_guard lock(mutex_);
  const std::int64_t now_us = clock_->monotonic_us();
  std::int64_t longest_us = 0;
  for (const Entry& entry : entries_)
    longest_us = std::max(longest_us, now_us - std::max(entry.moved_us, entry.waited_us) - entry.grace_us);
  return longest_us;
}

DiskCalls::Call::Call(std::shared_ptr<DiskCalls> calls, std::uint64_t unseen_bytes)
    : calls_(std::move(calls)) {
  const auto grace_us = static_cast<std::int64_t>(unseen_bytes / kSlowestBytesPerSecond) * 1'000'000;
  const std::lock_guard lock(calls_->mutex_);
  at_ = calls_->entries_.insert(calls_->entries_.end(),
                                {.moved_us = calls_->clock_->monotonic_us(), .grace_us = grace_us});
}

DiskCalls::Call::~Call() {
  step();
  const std::lock_guard lock(calls_->mutex_);
  calls_->entries_.erase(at_);
}

// Younger calls may stand in line behind this one. On a busy disk, all may.
void DiskCalls::Call::step() {
  const std::lock_guard lock(calls_->mutex_);
  const std::int64_t now_us = calls_->clock_->monotonic_us();
  const bool was_slow = now_us - std::exchange(at_->moved_us, now_us) >= kSlowStepUs;
  for (auto other = was_slow ? calls_->entries_.begin() : at_; other != calls_->entries_.end(); ++other)
    other->waited_us = now_us;
}

DiskCalls::CallHere::CallHere(std::shared_ptr<DiskCalls> calls, std::uint64_t unseen_bytes)
    : call_(std::move(calls), unseen_bytes) {
  disk_call_of_thread = &call_;
}

DiskCalls::CallHere::~CallHere() {
  disk_call_of_thread = nullptr;
}

void DiskCalls::step_here() {
  if (disk_call_of_thread != nullptr) disk_call_of_thread->step();
}

}  // namespace kontiki::posix
