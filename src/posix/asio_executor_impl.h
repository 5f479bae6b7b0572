// The inside of AsioExecutor, for the *.cc files of posix/ that put sockets and signals on its io_context.
// Kept out of asio_executor.h so that only they pay for the Asio headers.
#pragma once

#include "env/executor.h"
#include "posix/loop_context.h"
#include "posix/mailbox.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <chrono>
#include <map>
#include <unordered_map>
#include <utility>

namespace kontiki::posix {

namespace asio = boost::asio;

struct AsioExecutorImpl {
  using Time = std::chrono::steady_clock::time_point;

  env::TimerId schedule(std::int64_t delay_us, env::Task task);
  void cancel(env::TimerId id);
  void arm();
  void run_due();

  // Timers outlive the context: a task that the context destroys unrun may cancel its timers.
  std::atomic<bool> closing{false};
  std::uint64_t next_timer = 1;
  std::map<std::pair<Time, std::uint64_t>, env::Task> timers;
  std::unordered_map<std::uint64_t, Time> deadlines;  // Invariant: the keys of timers, by id

  LoopContext context;
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  Mailbox mailbox{context};           // what other threads post
  asio::steady_timer alarm{context};  // waits for the first of timers
  Time armed_for = Time::max();
};

// The loop of an executor that this module made. Another kind here is a programmer's error.
LoopContext& context_of(env::Executor& executor);

}  // namespace kontiki::posix
