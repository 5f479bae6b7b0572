#include "partition/recent_ends.h"

#include "base/check.h"
#include "share/fields.h"
#include "share/standing.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace kontiki::partition {
namespace {

constexpr std::int64_t kPeriodsInKeep = 8;
constexpr std::int64_t kPeriodWithoutLimitMs = 3'600'000;  // a limit may be set later

void add_ended_run(share::OffsetSet& jobs, Offset first, Offset last) {
  jobs.insert(first, last);
  if (jobs.runs().size() <= RecentEnds::kRunsMax) return;
  std::vector<std::pair<std::int64_t, Offset>> gaps;  // the distance to the next run, and a run's last offset
  for (auto at = jobs.runs().begin(), next = std::next(at); next != jobs.runs().end(); at = next++)
    gaps.emplace_back(next->first - at->second, at->second);
  std::ranges::sort(gaps);
  gaps.resize(gaps.size() / 4);
  for (const auto& [distance, from] : gaps) jobs.insert(from, from + distance);
}

}  // namespace

void RecentEnds::set_time(std::int64_t now_ms, std::int64_t keep_ms) {
  now_ms_ = std::max<std::int64_t>(now_ms, 0);
  period_ms_ = keep_ms < 0 ? kPeriodWithoutLimitMs : std::max<std::int64_t>(keep_ms / kPeriodsInKeep, 1);
  // A clock that was years ahead must not keep jobs for years.
  for (Period& period : periods_) period.last_ms = std::min(period.last_ms, now_ms_);
}

void RecentEnds::note(const Command& command, const share::Groups& groups) {
  if (const auto* change = std::get_if<share::Change>(&command)) return note_change(*change, groups);
  if (const auto* plan = std::get_if<MovePlan>(&command)) return note_change(plan->share_change(), groups);
  const auto note_all = [&](const auto& one) {
    if constexpr (requires { one.changes; })
      for (const share::Change& change : one.changes) note_change(change, groups);
  };
  std::visit(note_all, command);
}

void RecentEnds::note_change(const share::Change& change, const share::Groups& groups) {
  static const share::Window kNotBegun;
  const share::Window* found = groups.find(change.group);
  const share::Window& window = found != nullptr ? *found : kNotBegun;
  const std::int64_t ms = change.decided_ms > 0 ? std::min(change.decided_ms, now_ms_) : now_ms_;
  // A part may cover jobs that have finished long ago, and millions of parked ones between them.
  const auto finish = [&](Offset first, Offset last) {
    for (std::size_t steps = 0; (first = share::next_unfinished(window, first)) <= last; ++steps) {
      const Offset until = steps < kRunsMax ? std::min(window.part_from(first).last, last) : last;
      add_ended_run(period_of(ms).jobs, first, until);
      first = until + 1;
    }
  };
  if (change.kind == share::Change::Kind::kBegin) finish(Offset(0), change.start - 1);
  for (const share::Part& part : change.parts)
    if (part.state == share::State::kFinished) finish(part.first, part.last);
}

RecentEnds::Period& RecentEnds::period_of(std::int64_t ms) {
  const std::int64_t first_ms = ms - ms % period_ms_;
  const auto behind = [&] {
    return std::ranges::lower_bound(periods_, first_ms + period_ms_, {}, &Period::last_ms);
  };
  if (auto at = behind(); at != periods_.begin() && (--at)->last_ms >= first_ms) {
    at->last_ms = std::max(at->last_ms, ms);
    return *at;
  }
  if (periods_.size() == kPeriodsMax) {
    for (const auto& [first, last] : periods_[1].jobs.runs()) add_ended_run(periods_[0].jobs, first, last);
    periods_[0].last_ms = periods_[1].last_ms;
    periods_.erase(periods_.begin() + 1);
  }
  Period& made = *periods_.insert(behind(), {.last_ms = ms});
  CHECK(std::ranges::is_sorted(periods_, {}, &Period::last_ms), "periods stand in the order of their ends");
  return made;
}

void RecentEnds::forget_before(std::int64_t ms) {
  periods_.erase(periods_.begin(), std::ranges::lower_bound(periods_, ms, {}, &Period::last_ms));
}

Offset RecentEnds::Since::next(Offset from) const {
  Offset first = share::kOffsetMax;
  if (ends == nullptr) return first;
  for (const Period& period : ends->periods_)
    if (const auto run = period.jobs.next(from); run && period.last_ms >= ms)
      first = std::min(first, run->first);
  return first;
}

void RecentEnds::Since::each_run(Offset from, Offset to,
                                 const std::function<void(Offset first, Offset end)>& visit) const {
  if (ends == nullptr) return;
  for (const Period& period : ends->periods_) {
    if (period.last_ms < ms) continue;
    for (auto run = period.jobs.next(from); run && run->first < to; run = period.jobs.next(run->last + 1))
      visit(run->first, std::min(run->last + 1, to));
  }
}

std::int64_t RecentEnds::Since::count(Offset from, Offset to) const {
  std::int64_t sum = 0;
  each_run(from, to, [&](Offset first, Offset end) { sum += end - first; });
  return sum;
}

void RecentEnds::write(ByteWriter& out) const {
  out.fixed(static_cast<std::uint32_t>(periods_.size()));
  for (const Period& period : periods_) write_fields(out, PlainFields{}, period.last_ms, period.jobs.runs());
}

bool RecentEnds::read(ByteReader& in) {
  std::vector<std::pair<std::int64_t, std::map<Offset, Offset>>> saved;
  if (!read_fields(in, PlainFields{}, saved) || saved.size() > kPeriodsMax) return false;
  periods_.clear();
  for (const auto& [last_ms, runs] : saved) {
    Period period{.last_ms = last_ms};
    for (const auto& [first, last] : runs) {
      if (!share::is_stored_range(first, last)) return false;
      period.jobs.insert(first, last);
    }
    if (last_ms < 0 || runs.size() > kRunsMax || period.jobs.runs() != runs) return false;
    periods_.push_back(std::move(period));
  }
  return std::ranges::is_sorted(periods_, {}, &Period::last_ms);
}

}  // namespace kontiki::partition
