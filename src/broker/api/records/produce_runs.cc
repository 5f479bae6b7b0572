#include "broker/api/records/produce_runs.h"

#include "base/prefetch.h"

#include <algorithm>
#include <array>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kAnswersAtOnce = 16;  // their objects fit into the first cache of the processor
constexpr std::size_t kReservedAnswersMax = 128;

}  // namespace

// The deadline of all runs from `first_id` to `last_id`.
struct ProduceRuns::Shared {
  Shared(Deadlines& of, std::uint64_t id, std::int64_t from, std::int64_t until)
      : deadlines(of), first_id(id), last_id(id), from_us(from), until_us(until) {}
  ~Shared() { deadlines.cancel(timer); }
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;

  Deadlines& deadlines;
  Deadlines::Id timer = Deadlines::Id::kNone;
  std::uint64_t first_id;
  std::uint64_t last_id;
  // Each of them is due in this time.
  std::int64_t from_us;
  std::int64_t until_us;
};

std::shared_ptr<void> ProduceRuns::end_after(std::uint64_t id, std::int64_t now_us, std::int64_t timeout_us) {
  const std::int64_t due_us = now_us + timeout_us;
  auto shared = newest_.lock();
  if (shared != nullptr && due_us >= shared->from_us && due_us <= shared->until_us) {
    shared->last_id = id;
    return shared;
  }
  const std::int64_t late_us = std::min(timeout_us / 100, kLateUsMax);
  shared = std::make_shared<Shared>(deadlines_, id, due_us, due_us + late_us);
  shared->timer = deadlines_.after(timeout_us + late_us, [this, due = shared.get()] {
    // The end of the last run destroys `due`.
    for (std::uint64_t next = due->first_id, last = due->last_id; next <= last; ++next) end(next);
  });
  newest_ = shared;
  return shared;
}

void ProduceRuns::answer(std::uint64_t id, std::size_t place, ProduceResult&& result) {
  ProduceRun* run = find(id);
  if (run == nullptr) return;
  run->answer(place, std::move(result));
  if (run->complete()) end(id);
}

void ProduceRuns::answer_later(std::uint64_t id, std::size_t place, ProduceResult&& result) {
  if (answers_.empty()) executor_.post([this] { give_answers(); });
  answers_.push_back({id, place, std::move(result)});
}

void ProduceRuns::give_answers() {
  std::vector<Answer> answers = std::exchange(answers_, {});
  answers_.reserve(std::min(answers.size(), kReservedAnswersMax));  // the next turn is like this one
  for (std::span<Answer> rest = answers; !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kAnswersAtOnce));
    prefetch_for(some);
    for (Answer& one : some) answer(one.id, one.place, std::move(one.result));
    rest = rest.subspan(some.size());
  }
}

// A run leads to its connection, and the connection to its socket. Each loop waits for the memory of all runs at once.
void ProduceRuns::prefetch_for(std::span<const Answer> answers) const {
  std::array<const ProduceRun*, kAnswersAtOnce> runs{};
  std::size_t count = 0;
  for (const Answer& one : answers)
    if (const ProduceRun* run = find(one.id)) runs.at(count++) = run;
  const auto found = std::span(runs).first(count);
  for (const ProduceRun* run : found) prefetch_object(*run);
  for (const ProduceRun* run : found) run->prefetch(ReplySink::Depth::kSink);
  for (const ProduceRun* run : found) run->prefetch(ReplySink::Depth::kSocket);
}

}  // namespace kontiki::broker
