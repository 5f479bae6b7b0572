#include "posix/loop_context.h"

#include <boost/asio/post.hpp>

#include <chrono>
#include <utility>

namespace kontiki::posix {
namespace {

// Then the kernel is asked for events: a task that does its work in steps lets others in between.
constexpr std::size_t kTasksInARow = 256;
constexpr std::chrono::microseconds kTimeInARow{200};

}  // namespace

void LoopContext::post(env::Task task) {
  if (!get_executor().running_in_this_thread()) return boost::asio::post(*this, std::move(task));
  posted_.push_back(std::move(task));
  if (!std::exchange(is_due_, true)) boost::asio::post(*this, [this] { run_posted(); });
}

void LoopContext::run_posted() {
  const auto end = std::chrono::steady_clock::now() + kTimeInARow;
  for (std::size_t left = kTasksInARow; left > 0 && !posted_.empty(); --left) {
    if (stopped()) return;
    env::Task task = std::move(posted_.front());
    posted_.pop_front();
    task();
    if (std::chrono::steady_clock::now() >= end) break;
  }
  is_due_ = !posted_.empty();
  if (is_due_) boost::asio::post(*this, [this] { run_posted(); });
}

std::deque<env::Task> LoopContext::empty() {
  return std::exchange(posted_, {});
}

}  // namespace kontiki::posix
