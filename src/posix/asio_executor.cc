#include "posix/asio_executor.h"

#include "base/check.h"
#include "posix/asio_executor_impl.h"
#include "posix/crash_report.h"

#include <algorithm>
#include <pthread.h>

namespace kontiki::posix {

env::TimerId AsioExecutorImpl::schedule(std::int64_t delay_us, env::Task task) {
  const Time deadline =
      std::chrono::steady_clock::now() + std::chrono::microseconds(std::max<std::int64_t>(delay_us, 0));
  const std::uint64_t id = next_timer++;
  timers.emplace(std::pair(deadline, id), std::move(task));
  deadlines.emplace(id, deadline);
  arm();
  return static_cast<env::TimerId>(id);
}

void AsioExecutorImpl::cancel(env::TimerId timer) {
  const auto id = static_cast<std::uint64_t>(timer);
  const auto it = deadlines.find(id);
  if (it == deadlines.end()) return;
  const auto dropped =
      timers.extract(std::pair(it->second, id));  // destroyed when the tables are whole again
  deadlines.erase(it);
  // The alarm stays set: it finds nothing due, which costs less than setting it back each time.
}

void AsioExecutorImpl::arm() {
  if (closing || timers.empty() || timers.begin()->first.first >= armed_for) return;
  armed_for = timers.begin()->first.first;
  alarm.expires_at(armed_for);  // ends the wait that was under way
  alarm.async_wait([this](const boost::system::error_code& error) {
    if (!error) run_due();
  });
}

void AsioExecutorImpl::run_due() {
  armed_for = Time::max();
  const Time now = std::chrono::steady_clock::now();
  // One at a time: a task may cancel another that is due as well.
  while (!timers.empty() && timers.begin()->first.first <= now) {
    auto due = timers.extract(timers.begin());
    deadlines.erase(due.key().second);
    due.mapped()();
  }
  arm();
}

AsioExecutor::AsioExecutor() : impl_(std::make_unique<Impl>()) {}

AsioExecutor::~AsioExecutor() {
  stop();
  join();
  impl_->closing = true;
  const auto dropped = std::exchange(impl_->timers, {});
  impl_->deadlines.clear();
  const auto not_run = impl_->context.empty();
  const auto not_handed_over = impl_->mailbox.empty();
}

void AsioExecutor::post(env::Task task) {
  if (impl_->closing) return;
  if (impl_->context.get_executor().running_in_this_thread()) {
    impl_->context.post(std::move(task));
  } else {
    impl_->mailbox.put(std::move(task));
  }
}

env::TimerId AsioExecutor::schedule(std::int64_t delay_us, env::Task task) {
  return impl_->schedule(delay_us, std::move(task));
}

void AsioExecutor::cancel(env::TimerId timer) {
  impl_->cancel(timer);
}

void AsioExecutor::run() {
  impl_->mailbox.open();
  impl_->context.run();
}

void AsioExecutor::run_until(const std::function<bool()>& is_over) {
  if (!std::exchange(has_run_, true)) impl_->mailbox.open();
  while (!is_over()) impl_->context.run_one();
}

void AsioExecutor::stop() {
  impl_->context.stop();
}

void AsioExecutor::start(const std::string& name) {
  CHECK(!thread_.joinable(), "the executor runs already");
  thread_ = std::thread([this] {
    const CrashStack for_crashes;
    run();
  });
  pthread_setname_np(thread_.native_handle(), name.substr(0, 15).c_str());
}

void AsioExecutor::join() {
  if (thread_.joinable()) thread_.join();
}

DurableWrites* durable_writes_of(env::Executor& executor) {
  auto* own = dynamic_cast<AsioExecutor*>(&executor);
  if (own == nullptr || !own->impl().context.get_executor().running_in_this_thread()) return nullptr;
  return &own->impl().context.durable_writes();
}

LoopContext& context_of(env::Executor& executor) {
  auto* own = dynamic_cast<AsioExecutor*>(&executor);
  CHECK(own != nullptr, "the real network needs AsioExecutors");
  return own->impl().context;
}

}  // namespace kontiki::posix
