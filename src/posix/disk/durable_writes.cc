#include "posix/disk/durable_writes.h"

#include "base/check.h"
#include "posix/call_filter.h"

#include <algorithm>
#include <array>
#include <bit>
#include <ctime>
#include <mutex>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <utility>

namespace kontiki::posix {
namespace {

constexpr std::size_t kWritesMax = 4;  // a shard has one log, and one flush at a time

// Returns 0 if the system has none left, or forbids a call that it needs.
aio_context_t new_context() {
  aio_context_t context = 0;
  if (!survives(OptionalCall::kNativeAio) || ::syscall(SYS_io_setup, kWritesMax, &context) != 0) return 0;
  io_event event{};
  timespec no_wait{};
  return ::syscall(SYS_io_getevents, context, 0L, 1L, &event, &no_wait) == 0 ? context : 0;
}

// The kernel takes tens of milliseconds to destroy a context, but destroys all of an ending process at once. So a loop
// leaves its context to later loops.
class Contexts {
 public:
  static Contexts& of_process() {
    static auto* const all = new Contexts();  // outlives every loop
    return *all;
  }
  aio_context_t take() {
    const std::lock_guard lock(mutex_);
    if (unused_.empty()) return new_context();
    const aio_context_t context = unused_.back();
    unused_.pop_back();
    return context;
  }
  void give_back(aio_context_t context) {
    const std::lock_guard lock(mutex_);
    unused_.push_back(context);
  }

 private:
  std::mutex mutex_;
  std::vector<aio_context_t> unused_;
};

}  // namespace

DurableWrites::DurableWrites(Readiness& readiness, Post post)
    : post_(std::move(post)), bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (readiness.add(bell_.number(), EPOLLIN, *this)) context_ = Contexts::of_process().take();
}

DurableWrites::~DurableWrites() {
  for (const auto& write : under_way_) write->ended = nullptr;
  while (!under_way_.empty()) collect(1);
  if (context_ != 0) Contexts::of_process().give_back(context_);
}

bool DurableWrites::submit(int file, const std::shared_ptr<DurableWrite>& write) {
  if (context_ == 0 || under_way_.size() == kWritesMax) return false;
  iocb& request = write->request;
  request.aio_data = std::bit_cast<std::uint64_t>(write.get());
  request.aio_lio_opcode = IOCB_CMD_PWRITE;
  request.aio_rw_flags = RWF_DSYNC | RWF_NOWAIT;
  request.aio_fildes = static_cast<std::uint32_t>(file);
  request.aio_buf = std::bit_cast<std::uint64_t>(write->pages.data());
  request.aio_nbytes = write->pages.size();
  request.aio_offset = static_cast<std::int64_t>(write->at);
  request.aio_flags = IOCB_FLAG_RESFD;
  request.aio_resfd = static_cast<std::uint32_t>(bell_.number());
  iocb* requests = &request;
  if (::syscall(SYS_io_submit, context_, 1L, &requests) != 1) return false;
  under_way_.push_back(write);
  return true;
}

void DurableWrites::await(const DurableWrite& write) {
  while (!write.result) collect(1);
}

// The bell is never read: each ring is an event of its own.
void DurableWrites::ready(std::uint32_t /*events*/) {
  if (!under_way_.empty()) collect(0);
}

void DurableWrites::collect(long count_min) {
  std::array<io_event, kWritesMax> events{};
  timespec no_wait{};
  const long count = retried([&] {
    return ::syscall(SYS_io_getevents, context_, count_min, kWritesMax, events.data(),
                     count_min == 0 ? &no_wait : nullptr);
  });
  CHECK(count >= 0, "a system that takes a write tells of its end");
  for (const io_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
    const auto write = std::ranges::find(under_way_, std::bit_cast<DurableWrite*>(event.data),
                                         &std::shared_ptr<DurableWrite>::get);
    (*write)->result = event.res;
    if ((*write)->ended) post_(std::exchange((*write)->ended, nullptr));
    under_way_.erase(write);
  }
}

}  // namespace kontiki::posix
