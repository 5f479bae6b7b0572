// Task: a coroutine that ends with a value or a Problem. It starts when it is called, runs on one executor, and
// is cancelled when its Task is destroyed. Only the owner of a Task awaits it.
//
//   T value = co_await task;                      // a Problem ends the awaiting coroutine with that Problem
//   Outcome<T> outcome = co_await attempt(task);  // a Problem is a value
//   T value = co_await outcome_of_a_function();   // as the first line
//   co_await refuse(code, message);               // ends this coroutine
#pragma once

#include "coro/problem.h"
#include "env/executor.h"

#include <coroutine>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

namespace kontiki::coro {

class Progress {
 public:
  struct End {
    Progress& progress;
    bool await_ready() const noexcept { return false; }
    std::coroutine_handle<> await_suspend(std::coroutine_handle<>) const noexcept {
      return progress.finish();
    }
    void await_resume() const noexcept {}
  };
  std::suspend_never initial_suspend() const { return {}; }
  End final_suspend() noexcept { return {*this}; }
  void unhandled_exception() const { std::terminate(); }

  // Both return the coroutine that goes on.
  std::coroutine_handle<> finish();
  std::coroutine_handle<> fail(Problem&& why);

  std::coroutine_handle<> self;
  bool is_done = false;
  std::optional<Problem> problem;
  Progress* waiter = nullptr;
  bool waiter_fails_too = true;
  env::Task when_done;
};

template <class T>
struct ProgressTo : Progress {
  void return_value(T result) { value.emplace(std::move(result)); }
  T take() { return std::move(*value); }
  std::optional<T> value;
};
template <>
struct ProgressTo<void> : Progress {
  void return_void() const {}
  void take() const {}
};

template <class T = void>
class [[nodiscard]] Task {
 public:
  struct promise_type : ProgressTo<T> {
    Task get_return_object() {
      this->self = std::coroutine_handle<promise_type>::from_promise(*this);
      return Task(this);
    }
  };
  template <bool kFailsToo>
  struct Awaiter {
    ProgressTo<T>& awaited;
    bool await_ready() const { return awaited.is_done && !(kFailsToo && awaited.problem); }
    template <class Promise>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> waiter) const {
      if (awaited.is_done) return waiter.promise().fail(std::move(*awaited.problem));
      awaited.waiter = &waiter.promise();
      awaited.waiter_fails_too = kFailsToo;
      return std::noop_coroutine();
    }
    std::conditional_t<kFailsToo, T, Outcome<T>> await_resume() const {
      if constexpr (!kFailsToo)
        if (awaited.problem) return unexpected(std::move(*awaited.problem));
      if constexpr (!kFailsToo && std::is_void_v<T>) {
        return {};
      } else {
        return awaited.take();
      }
    }
  };

  Task() = default;
  Task(Task&& other) noexcept : progress_(std::exchange(other.progress_, nullptr)) {}
  Task& operator=(Task other) noexcept {
    std::swap(progress_, other.progress_);
    return *this;
  }
  ~Task() {
    if (progress_ != nullptr) progress_->self.destroy();
  }

  Awaiter<true> operator co_await() const { return {*progress_}; }
  friend Awaiter<false> attempt(const Task& task) { return {*task.progress_}; }
  bool is_done() const { return progress_->is_done; }
  // For code that is no coroutine. Requires: is_done(). It moves the result out.
  Outcome<T> outcome() const { return Awaiter<false>{*progress_}.await_resume(); }
  // `done` runs inside the coroutine's last step, or at once. It must not destroy the Task.
  void when_done(env::Task done) {
    if (is_done()) return done();
    progress_->when_done = std::move(done);
  }

 private:
  explicit Task(ProgressTo<T>* progress) : progress_(progress) {}

  ProgressTo<T>* progress_ = nullptr;
};

template <class T>
struct OutcomeAwaiter {
  explicit OutcomeAwaiter(Outcome<T>&& awaited) : outcome(std::move(awaited)) {}
  bool await_ready() const { return outcome.has_value(); }
  template <class Promise>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> waiter) {
    return waiter.promise().fail(std::move(outcome.error()));
  }
  T await_resume() {
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
  }
  Outcome<T> outcome;
};

template <class T>
OutcomeAwaiter<T> operator co_await(Outcome<T>&& outcome) {
  return OutcomeAwaiter<T>(std::move(outcome));
}
inline OutcomeAwaiter<void> operator co_await(unexpected<Problem>&& failure) {
  return OutcomeAwaiter<void>(std::move(failure));
}

}  // namespace kontiki::coro
