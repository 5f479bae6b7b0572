// ChildReports: the choice of work.

#include "broker/queue/children/child_reports.h"

#include "broker/queue/children/child_ends.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kReportedChildrenAtOnce = 4096;
constexpr std::size_t kReportedBytesAtOnce = 1u << 20;
constexpr std::size_t kSweptChildrenAtOnce = 32'768;
constexpr std::int64_t kSweepChildrenAgainMs = 20;
// A call may have closed just before its children were added. Most children have ended before they are so old.
constexpr std::int64_t kAskAboutNewChildrenMs = 2'000;
constexpr std::int64_t kReportAgainMsMax = 1'000;
// An election takes less.
constexpr std::int64_t kHeldUpAfterMs = 10'000;

}  // namespace

ChildReports::ChildReports(const SharePart& base, StepKeeper& keeper, JobAdmin& job_admin)
    : SharePart(base),
      keeper_(keeper),
      job_admin_(job_admin),
      next_sweep_end_(host_.partition().high_watermark()),
      timer_(shard_.deadlines(), [this] { work(); }) {
  changed();
}

ChildReports::~ChildReports() {
  if (has_finding_ && !shard_.is_stopped())
    shard_.findings().clear(FindingKind::kChildrenHeldUp, kNoNode, host_.id());
}

ChildReports::Round::~Round() {
  if (!lead.expired()) owner.end_round(*this);
}

void ChildReports::changed() {
  const partition::Children& children = host_.partition().children();
  if (!children.due().empty() || has_finding_)
    timer_.within(0);
  else if (!children.open().empty() && children.open().rbegin()->first >= swept_)
    timer_.at_the_latest(next_sweep_ms_);
}

void ChildReports::upkeep() {
  const partition::Children& children = host_.partition().children();
  if (children.is_empty() || !tends_child_jobs(host_)) return;
  if (swept_ >= sweep_end_) swept_ = Offset(0);
  if (!children.open().empty()) timer_.within(0);
  if (children.has_old_calls(shard_.dating_ms(), shard_.clock().due_ms())) settle(nullptr, {}, false);
}

void ChildReports::ask_about(const CallId& call) {
  const partition::Children::Family* family = host_.partition().children().family(call);
  if (family != nullptr && family->open > 0 && !family->is_orphaned)
    parents_[family->origin.parent_place].asked.insert(call);
}

void ChildReports::ask_about(std::span<const CallId> calls) {
  for (const CallId& call : calls) ask_about(call);
  timer_.within(0);
}

void ChildReports::sweep() {
  if (now_ms() >= next_sweep_ms_) {
    sweep_end_ = std::exchange(next_sweep_end_, host_.partition().high_watermark());
    next_sweep_ms_ = now_ms() + kAskAboutNewChildrenMs;
  }
  const auto& open = host_.partition().children().open();
  auto child = open.lower_bound(swept_);
  CallId last;
  for (std::size_t left = kSweptChildrenAtOnce; left > 0 && child != open.end() && child->first < sweep_end_;
       --left, ++child)
    if (std::exchange(last, child->second.call) != child->second.call) ask_about(last);
  swept_ = child == open.end() ? sweep_end_ : std::min(child->first, sweep_end_);
  if (swept_ < sweep_end_)
    timer_.within(kSweepChildrenAgainMs);
  else if (child != open.end())
    timer_.at_the_latest(next_sweep_ms_);
}

void ChildReports::work() {
  if (!host_.serves() || !tends_child_jobs(host_)) return;
  sweep();
  for (const auto& [place, jobs] : host_.partition().children().due()) parents_.try_emplace(place);
  for (auto at = parents_.begin(); at != parents_.end() && host_.serves();) {
    auto& [place, parents] = *at;
    if (!parents.has_round && parents.asked.empty() && !host_.partition().children().due().contains(place)) {
      at = parents_.erase(at);
      continue;
    }
    if (!parents.has_round)
      now_ms() < parents.retry_ms ? timer_.at_the_latest(parents.retry_ms) : begin_round(place, parents);
    ++at;
  }
  show_finding();
}

ChildReports::Due ChildReports::due_of(const QueuePlace& place, bool sends) {
  const partition::Children& children = host_.partition().children();
  Due due{.report = {.ends = {.from = {host_.name().topic, host_.name().partition}}}};
  const auto jobs = children.due().find(place);
  if (jobs == children.due().end()) return due;
  std::vector<partition::ChildEnds>& calls = due.report.ends.calls;
  std::size_t count = 0, bytes = 0;
  for (const Offset job : jobs->second) {
    if (++count > kReportedChildrenAtOnce || bytes >= kReportedBytesAtOnce) break;
    const auto [call, family, row] = *children.child_at(job);
    if (family.is_orphaned) {
      due.orphans.push_back(job);
    } else if (!sends) {
      due.unsent.insert(call);
    } else if (row.end == ChildEnd::kUnfinished) {
      if (due.resume.numbers.empty()) due.resume.call = call;
      if (due.resume.call == call) due.resume.numbers.push_back(row.number);
    } else {
      auto end = read_child_end(host_, row, reader_, wake_up_);
      if (!end) break;
      bytes += end->words.bytes();
      if (calls.empty() || calls.back().call != call) calls.push_back({call});
      calls.back().ends.push_back(std::move(*end));
      due.reported.push_back(job);
    }
  }
  std::ranges::sort(due.resume.numbers);
  return due;
}

// This broker's metadata may be behind, so a missing queue counts only after a while.
void ChildReports::begin_round(const QueuePlace& place, Parents& parents) {
  const auto target = log_of_queue(shard_.cluster(), place);
  parents.missing_since_ms =
      target ? std::nullopt : std::optional(parents.missing_since_ms.value_or(now_ms()));
  Due due = due_of(place, target.has_value());
  if (!host_.serves()) return;
  parents.has_round = true;
  const auto round = std::make_shared<Round>(*this, log_.lifetime(), place);
  if (!due.orphans.empty()) return free_orphans(round, due.orphans);
  if (!due.resume.numbers.empty()) {
    due.resume.partition = *target;
    due.resume.from = due.report.ends.from;
    return resume(round, std::move(due.resume));
  }
  round->has_failed = !target && now_ms() - *parents.missing_since_ms < kOrphanedAfterMs;
  while (!round->has_failed && !parents.asked.empty() && round->asked.size() < kReportedChildrenAtOnce)
    round->asked.push_back(parents.asked.extract(parents.asked.begin()).value());
  // The first child's steps may have to be read from the disk.
  round->has_failed |= round->asked.empty() && due.reported.empty() && due.unsent.empty();
  if (round->has_failed) return;
  if (target) {
    due.report.partition = *target;
    due.report.asked = round->asked;
    return report(round, std::move(due));
  }
  partition::SettleChildren orphaning{.orphaned = round->asked};
  orphaning.orphaned.append_range(due.unsent);
  settle(round, std::move(orphaning), true);
}

// The pause between two rounds grows with the time for which they have failed.
void ChildReports::end_round(const Round& round) {
  Parents& parents = parents_.at(round.place);
  parents.has_round = false;
  parents.failing_since_ms =
      round.has_failed ? std::optional(parents.failing_since_ms.value_or(now_ms())) : std::nullopt;
  if (round.has_failed) parents.asked.insert_range(round.asked);
  const std::int64_t pause_ms =
      round.has_failed
          ? std::clamp<std::int64_t>((now_ms() - *parents.failing_since_ms) / 4, 5, kReportAgainMsMax)
          : 0;
  parents.retry_ms = now_ms() + pause_ms;
  timer_.within(pause_ms);
}

void ChildReports::show_finding() {
  const auto holds_up = [this](const auto& one) {
    return one.second.failing_since_ms && now_ms() - *one.second.failing_since_ms >= kHeldUpAfterMs &&
           host_.partition().children().due().contains(one.first);
  };
  const auto failing =
      awaits_results(host_.name().topic) ? std::ranges::find_if(parents_, holds_up) : parents_.end();
  const bool had_finding = std::exchange(has_finding_, failing != parents_.end());
  if (had_finding && !has_finding_)
    shard_.findings().clear(FindingKind::kChildrenHeldUp, kNoNode, host_.id());
  if (!has_finding_) return;
  shard_.findings().raise(
      {FindingKind::kChildrenHeldUp, kNoNode, host_.id(),
       fmt::format(
           "it hands out no jobs, because the results of its child jobs cannot reach their parents in "
           "partition {} of the queue '{}'",
           failing->first.partition, failing->first.queue),
       "No result is lost, and the queue goes on when that partition has a leader again. See the other findings "
       "about it. If you delete the parents' queue, the children become ordinary jobs after a minute."});
}

}  // namespace kontiki::broker
