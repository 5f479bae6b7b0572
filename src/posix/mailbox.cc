#include "posix/mailbox.h"

#include "base/check.h"

#include <sys/eventfd.h>
#include <utility>

namespace kontiki::posix {
namespace {

int new_bell() {
  const int bell = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  CHECK(bell >= 0, "a process that starts has descriptors");
  return bell;
}

}  // namespace

Mailbox::Mailbox(LoopContext& context) : context_(context), bell_(context, new_bell()) {}

void Mailbox::put(env::Task task) {
  {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    if (std::exchange(has_rung_, true)) return;
  }
  ::eventfd_write(bell_.native_handle(), 1);
}

void Mailbox::open() {
  // What was posted before the loop runs comes before anything that happens to it.
  hand_over();
  wait();
}

void Mailbox::wait() {
  bell_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                   [this](const boost::system::error_code& error) {
                     if (error) return;
                     eventfd_t rung = 0;
                     ::eventfd_read(bell_.native_handle(), &rung);
                     hand_over();
                     wait();
                   });
}

// Behind what the loop has posted to itself: an answer from another thread must not overtake what was posted
// before the question.
void Mailbox::hand_over() {
  for (env::Task& task : empty()) context_.post(std::move(task));
}

std::deque<env::Task> Mailbox::empty() {
  const std::lock_guard lock(mutex_);
  has_rung_ = false;
  return std::exchange(tasks_, {});
}

}  // namespace kontiki::posix
