#include "posix/workers.h"

#include "base/log.h"
#include "posix/crash_report.h"

#include <pthread.h>
#include <system_error>
#include <utility>

namespace kontiki::posix {

Workers::Workers(std::size_t threads_max, const char* name) : name_(name), threads_max_(threads_max) {
  start_thread();
}

void Workers::start_thread() {
  threads_.emplace_back([this] {
    const CrashStack for_crashes;
    run();
  });
  pthread_setname_np(threads_.back().native_handle(), name_);
}

Workers::~Workers() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void Workers::add(std::move_only_function<void()> work) {
  {
    const std::lock_guard lock(mutex_);
    queue_.push_back(std::move(work));
    try {
      if (working_ + queue_.size() > threads_.size() && threads_.size() < threads_max_ && !stopping_)
        start_thread();
    } catch (const std::system_error& error) {
      threads_max_ = threads_.size();
      log(LogLevel::kWarning, "The system refuses another thread {}: {}. The broker goes on with {}.", name_,
          error.what(), threads_max_);
    }
  }
  changed_.notify_one();
}

std::shared_ptr<void> Workers::add_revocable(std::move_only_function<void()> work) {
  struct Shared {
    std::mutex running;
    std::move_only_function<void()> work;  // guarded by `running`; empty once it is revoked
  };
  const auto shared = std::make_shared<Shared>();
  shared->work = std::move(work);
  add([shared] {
    const std::lock_guard lock(shared->running);
    if (shared->work) shared->work();
  });
  return {shared.get(), [shared](void*) {
            const std::lock_guard lock(shared->running);
            shared->work = nullptr;
          }};
}

void Workers::drop_waiting() {
  std::deque<std::move_only_function<void()>> dropped;  // destroyed outside the lock
  const std::lock_guard lock(mutex_);
  dropped.swap(queue_);
}

void Workers::run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
    if (queue_.empty()) return;
    auto work = std::move(queue_.front());
    queue_.pop_front();
    ++working_;
    lock.unlock();
    work();
    work = nullptr;  // its destructor, too, runs outside the lock
    lock.lock();
    --working_;
  }
}

}  // namespace kontiki::posix
