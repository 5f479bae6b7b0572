// Future: joins a callback with a Task. The callback may run on any thread; the Task goes on in a task of its own on its
// executor, so it may destroy the object that called back.
#pragma once

#include "coro/task.h"
#include "env/executor.h"

#include <coroutine>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace kontiki::coro {

template <class T>
using Setter = std::function<void(T)>;

template <class T>
class Future {
 public:
  explicit Future(env::Executor& executor) : state_(std::make_shared<State>(executor)) {}
  Future(Future&&) = default;
  ~Future() {
    if (state_ == nullptr) return;
    state_->waiter = nullptr;
    state_->executor.cancel(state_->timer);
  }

  // The first value counts.
  Setter<T> setter() const {
    return [state = state_](T value) {
      state->executor.post([state, value = std::move(value)]() mutable { state->set(std::move(value)); });
    };
  }
  void set_after(std::int64_t delay_us, T value) {
    state_->timer = state_->executor.schedule(
        delay_us, [state = state_, value = std::move(value)]() mutable { state->set(std::move(value)); });
  }
  static Task<T> wait(Future future) {
    const Awaiter awaiter{*future.state_};
    co_await awaiter;
    co_return std::move(*future.state_->value);
  }

 private:
  struct State {
    explicit State(env::Executor& its_executor) : executor(its_executor) {}
    void set(T first) {
      if (value) return;
      value.emplace(std::move(first));
      if (waiter) std::exchange(waiter, nullptr).resume();
    }
    env::Executor& executor;
    std::optional<T> value;
    std::coroutine_handle<> waiter;
    env::TimerId timer = env::TimerId::kNone;
  };
  struct Awaiter {
    State& state;
    bool await_ready() const { return state.value.has_value(); }
    void await_suspend(std::coroutine_handle<> waiter) const { state.waiter = waiter; }
    void await_resume() const {}
  };

  std::shared_ptr<State> state_;
};

template <class T>
Task<T> wait_for(Future<T> future) {
  return Future<T>::wait(std::move(future));
}

}  // namespace kontiki::coro
