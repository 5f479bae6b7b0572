// A page fault holds locks of the process. If the thread that prepares memory had a lower priority, the shards of a busy
// machine would wait for these locks for many seconds.
#include "posix/spare_memory.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sched.h>
#include <string>
#include <sys/resource.h>
#include <thread>

namespace kontiki::posix {
namespace {

// Returns 0 while the thread works.
pid_t sleeping_memory_thread() {
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    pid_t thread = 0;
    std::string name;
    std::string state;
    std::ifstream(task.path() / "stat") >> thread >> name >> state;
    if (name == "(memory)" && state == "S") return thread;
  }
  return 0;
}

TEST(MemoryThread, KeepsThePriorityOfTheShards) {
  SpareMemory memory;
  for (std::uint64_t second = 1; second <= SpareMemory::kSteadySeconds; ++second)
    memory.second_passed(second * SpareMemory::kQuietBytes);
  pid_t thread = sleeping_memory_thread();
  for (; thread == 0; thread = sleeping_memory_thread()) std::this_thread::yield();
  EXPECT_EQ(::getpriority(PRIO_PROCESS, static_cast<id_t>(thread)), ::getpriority(PRIO_PROCESS, 0));
  EXPECT_EQ(::sched_getscheduler(thread), ::sched_getscheduler(0));
}

}  // namespace
}  // namespace kontiki::posix
