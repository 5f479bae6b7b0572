#include "sim/sim_bucket.h"

#include <utility>

namespace kontiki::sim {

template <class T>
void SimBucket::serve(std::function<Result<T, env::ObjectError>()> work, env::Executor& executor,
                      Done<T> done) {
  ++requests_;
  const bool is_refused = prng_.chance(faults_.refused, 100);
  const bool hangs = prng_.chance(faults_.hanging, 100);
  const bool is_late = !is_refused && !hangs && prng_.chance(faults_.late, 100);
  const bool loses_answer = prng_.chance(faults_.lost_answers, 100);
  if (is_late) scheduler_.after(faults_.late_us, [work] { (void)work(); });
  const std::int64_t delay_us = hangs ? kHangUs : 5'000 + static_cast<std::int64_t>(prng_.next() % 45'000);
  scheduler_.after(delay_us, [work = std::move(work), is_served = !is_refused && !hangs && !is_late,
                              loses_answer, &executor, done = std::move(done)]() mutable {
    const env::ObjectError failure{"the simulated bucket fails"};
    Result<T, env::ObjectError> result = is_served ? work() : unexpected(failure);
    if (loses_answer) result = unexpected(failure);
    executor.post(
        [result = std::move(result), done = std::move(done)]() mutable { done(std::move(result)); });
  });
}

void SimBucket::put(std::string name, std::vector<std::string> parts, env::Executor& executor,
                    Done<void> done) {
  std::string whole;
  for (const std::string& part : parts) whole += part;
  const auto work = [this, name = std::move(name),
                     whole = std::move(whole)]() -> Result<void, env::ObjectError> {
    const auto [at, is_new] = objects_.emplace(name, whole);
    CHECK(is_new || at->second == whole, "no name gets other bytes");
    return {};
  };
  serve<void>(work, executor, std::move(done));
}

void SimBucket::get(std::string name, std::uint64_t at, std::size_t bytes, env::Executor& executor,
                    Done<Slice> done) {
  const auto work = [this, name = std::move(name), at, bytes]() -> Result<Slice, env::ObjectError> {
    const auto object = objects_.find(name);
    if (object == objects_.end() || object->second.size() < at + bytes)
      return unexpected(env::ObjectError{"cannot read " + name, true});
    return Slice::copy_of(std::string_view(object->second).substr(at, bytes));
  };
  serve<Slice>(work, executor, std::move(done));
}

void SimBucket::list(env::ObjectRange range, env::Executor& executor,
                     Done<std::vector<env::ListedObject>> done) {
  using Listed = std::vector<env::ListedObject>;
  const auto work = [this, range = std::move(range)]() -> Result<Listed, env::ObjectError> {
    Listed listed;
    for (const auto& [name, bytes] : objects_)
      if (name.starts_with(range.start) && (range.before.empty() || name < range.before) &&
          listed.size() < range.count_max)
        listed.push_back({name, bytes.size()});
    return listed;
  };
  serve<Listed>(work, executor, std::move(done));
}

void SimBucket::remove(std::string name, env::Executor& executor, Done<void> done) {
  const auto work = [this, name = std::move(name)]() -> Result<void, env::ObjectError> {
    if (removes_) removes_(name);
    objects_.erase(name);
    return {};
  };
  serve<void>(work, executor, std::move(done));
}

}  // namespace kontiki::sim
