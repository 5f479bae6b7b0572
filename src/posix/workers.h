// Workers: a few threads for work that would block a shard: flushing files, bringing pieces of them into
// memory, clearing memory, parsing large HTTP bodies. Owned by PosixDisk, SpareMemory and server/. The queue holds one
// element per call that has not answered; each caller bounds how many of those it has.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace kontiki::posix {

class Workers {
 public:
  // It starts with one thread, and adds another whenever work finds none free. `name` has at most 15 characters.
  Workers(std::size_t threads_max, const char* name);
  ~Workers();  // after all that was added, and not dropped, has run
  void add(std::move_only_function<void()> work);
  // Destroying the result drops the work if it has not begun, and waits for its end if it runs.
  std::shared_ptr<void> add_revocable(std::move_only_function<void()> work);
  void drop_waiting();  // what has not begun never will

 private:
  void start_thread();
  void run();

  const char* const name_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::move_only_function<void()>> queue_;  // guarded by mutex_
  bool stopping_ = false;                              // guarded by mutex_
  std::size_t threads_max_;                            // guarded by mutex_
  std::size_t working_ = 0;                            // threads; guarded by mutex_
  std::vector<std::thread> threads_;                   // guarded by mutex_
};

}  // namespace kontiki::posix
