#include "partition/tries/histories.h"

#include "base/check.h"
#include "partition/tries/try_fields.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

namespace kontiki::partition {
namespace {

constexpr std::size_t kDroppedRunsMax = 256;

std::size_t bytes_of_history(const JobHistory& history) {
  // These include the nodes of the containers and the headers of the allocator.
  constexpr std::size_t kJobBytes = 176, kTryBytes = 128;
  std::size_t bytes = kJobBytes;
  for (const JobTry& one : history.tries) bytes += kTryBytes + one.worker.size() + one.error.size();
  return bytes;
}

}  // namespace

JobHistory Histories::of(Offset job) const {
  const auto at = jobs_.find(job);
  return at != jobs_.end() ? at->second.history : JobHistory{{}, dropped_.run_of(job).has_value()};
}

Offset Histories::next(Offset from) const {
  const auto at = jobs_.lower_bound(from);
  return at == jobs_.end() ? share::kOffsetMax : at->first;
}

void Histories::count(At job) {
  drop_order_.emplace(job->second.is_unfinished, job->second.changed_ms, job->first);
  bytes_ += bytes_of_history(job->second.history);
}

void Histories::uncount(At job) {
  drop_order_.erase({job->second.is_unfinished, job->second.changed_ms, job->first});
  bytes_ -= bytes_of_history(job->second.history);
}

void Histories::drop(At job) {
  dropped_.insert(job->first, job->first);
  if (const auto& runs = dropped_.runs(); runs.size() > kDroppedRunsMax)
    dropped_.insert(runs.begin()->second, std::next(runs.begin())->first);
  uncount(job);
  jobs_.erase(job);
  CHECK(drop_order_.size() == jobs_.size() && jobs_.empty() == (bytes_ == 0), "each history is counted once");
}

void Histories::add(Offset job, JobTry ended, std::int64_t at_ms) {
  const auto [at, is_new] = jobs_.try_emplace(job);
  if (is_new)
    at->second.history.is_incomplete = ended.attempt > 1 || dropped_.run_of(job).has_value();
  else
    uncount(at);
  at->second.history.add(std::move(ended));
  at->second.is_unfinished = true;
  at->second.changed_ms = at_ms;
  count(at);
  shrink_to(kBytesMax);
}

std::optional<JobTry> Histories::take_lost(Offset job) {
  const auto at = jobs_.find(job);
  if (at == jobs_.end()) return std::nullopt;
  std::vector<JobTry>& tries = at->second.history.tries;
  if (tries.empty() || tries.back().outcome != TryOutcome::kLost) return std::nullopt;
  uncount(at);
  JobTry lost = std::move(tries.back());
  tries.pop_back();
  count(at);
  return lost;
}

void Histories::finish(Offset first, Offset last, std::int64_t at_ms) {
  for (auto at = jobs_.lower_bound(first); at != jobs_.end() && at->first <= last; ++at) {
    if (!at->second.is_unfinished) continue;
    uncount(at);
    at->second.is_unfinished = false;
    at->second.changed_ms = at_ms;
    count(at);
  }
}

void Histories::shrink_to(std::size_t bytes) {
  while (bytes_ > bytes) drop(jobs_.find(std::get<Offset>(*drop_order_.begin())));
}

bool Histories::expire(Offset start, std::int64_t ms) {
  bool had_error = false;
  const auto expire_one = [&](At job) {
    had_error |=
        std::ranges::any_of(job->second.history.tries, [](const JobTry& one) { return !one.error.empty(); });
    drop(job);
  };
  while (!jobs_.empty() && jobs_.begin()->first < start) expire_one(jobs_.begin());
  while (!jobs_.empty() && *drop_order_.begin() < std::tuple(false, ms, Offset(0)))
    expire_one(jobs_.find(std::get<Offset>(*drop_order_.begin())));
  if (start > Offset(0)) dropped_.erase(Offset(0), start - 1);
  return had_error;
}

struct Histories::Fields : TryFields {
  using TryFields::fields;
  void fields(auto& io, Is<Job> auto& self) const {
    io(self.is_unfinished, self.changed_ms, self.history.is_incomplete, self.history.tries);
    io.require(self.history.tries.size() <= JobHistory::kTriesMax);
  }
};

void Histories::write(ByteWriter& out) const {
  write_fields(out, Fields{}, jobs_, dropped_.runs());
}

bool Histories::read(ByteReader& in) {
  *this = Histories();
  std::map<Offset, Offset> runs;
  if (!read_fields(in, Fields{}, jobs_, runs) || runs.size() > kDroppedRunsMax) return false;
  for (auto at = jobs_.begin(); at != jobs_.end(); ++at) {
    if (!share::is_stored_offset(at->first)) return false;
    at->second.history.tries.shrink_to_fit();
    count(at);
  }
  for (const auto& [first, last] : runs) {
    if (!share::is_stored_range(first, last)) return false;
    dropped_.insert(first, last);
  }
  return dropped_.runs() == runs;
}

}  // namespace kontiki::partition
