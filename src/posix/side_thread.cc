#include "posix/side_thread.h"

#include "posix/crash_report.h"

#include <csignal>
#include <pthread.h>
#include <utility>

namespace kontiki::posix {

std::jthread start_side_thread(const char* name, std::function<void(const std::stop_token&)> work) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  unblock_faults(all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  std::jthread thread([work = std::move(work)](const std::stop_token& stop) {
    const CrashStack for_crashes;
    work(stop);
  });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  pthread_setname_np(thread.native_handle(), name);
  return thread;
}

}  // namespace kontiki::posix
