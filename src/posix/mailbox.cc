#include "posix/mailbox.h"

#include "base/check.h"

#include <sys/eventfd.h>
#include <utility>

namespace kontiki::posix {

Mailbox::Mailbox(LoopContext& context) : context_(context), bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CHECK(context_.readiness().add(bell_.number(), EPOLLIN, *this), "a process that starts has descriptors");
}

void Mailbox::put(env::Task task) {
  {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    if (std::exchange(has_rung_, true)) return;
  }
  ::eventfd_write(bell_.number(), 1);
}

void Mailbox::open() {
  // What was posted before the loop runs comes before anything that happens to it.
  hand_over();
}

// The bell is never read: each ring is an event of its own.
void Mailbox::ready(std::uint32_t /*events*/) {
  hand_over();
}

// Behind what the loop has posted to itself: an answer from another thread must not overtake what was posted
// before the question.
void Mailbox::hand_over() {
  for (env::Task& task : empty()) context_.post(std::move(task));
}

std::vector<env::Task> Mailbox::empty() {
  const std::lock_guard lock(mutex_);
  has_rung_ = false;
  return std::exchange(tasks_, {});
}

}  // namespace kontiki::posix
