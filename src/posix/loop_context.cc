#include "posix/loop_context.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace kontiki::posix {
namespace {

// Then the kernel is asked for events: a task that does its work in steps lets others in between.
constexpr std::size_t kTasksInARow = 256;
constexpr std::chrono::microseconds kTimeInARow{200};

}  // namespace

// One thread runs it. Others may still post to it.
LoopContext::LoopContext() : io_context(1), has_events_(*this, readiness_.descriptor()) {
  await_events();
}

LoopContext::~LoopContext() {
  has_events_.release();
  shutdown();  // destroys Asio's handlers, whose connections need readiness_
}

DurableWrites& LoopContext::durable_writes() {
  if (!durable_writes_)
    durable_writes_.emplace(readiness_, [this](env::Task task) { post(std::move(task)); });
  return *durable_writes_;
}

void LoopContext::await_events() {
  has_events_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                         [this](const boost::system::error_code& error) {
                           if (error) return;
                           tell_events();
                           await_events();
                         });
}

void LoopContext::tell_events() {
  const bool was_due = std::exchange(is_due_, true);
  events_ = std::max(readiness_.look(), events_ * 7 / 8);
  socket_calls_.run();
  while (!stopped() && readiness_.tell_next()) {
  }
  if (!was_due) run_posted();
}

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

void LoopContext::post_sender(env::Task task) {
  if (!get_executor().running_in_this_thread())
    return post([this, task = std::move(task)]() mutable {
      task();
      socket_calls_.run();
    });
  if (senders_.size() % SocketCalls::kCallsMax == 0) post([this] { run_senders(); });
  senders_.push_back(std::move(task));
}

void LoopContext::run_senders() {
  const std::size_t count = std::min(senders_.size(), SocketCalls::kCallsMax);
  for (std::size_t i = 0; i < count; ++i) senders_[i]();
  socket_calls_.run();
  senders_.erase(senders_.begin(), senders_.begin() + static_cast<std::ptrdiff_t>(count));
}

std::deque<env::Task> LoopContext::empty() {
  std::ranges::move(std::exchange(senders_, {}), std::back_inserter(posted_));
  return std::exchange(posted_, {});
}

}  // namespace kontiki::posix
