#include "broker/queue/unfinished_jobs.h"

#include "broker/queue/doubtful_followers.h"
#include "broker/queue/page_walk.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/messages/list_unfinished.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using ParkedRuns = std::map<Offset, UnfinishedRun>;  // each of one job

constexpr std::int64_t kDueAlready = kafka::UnfinishedRun::kDueAlready;

// Up to there lie about so many runs, if each parked job is one.
Offset end_of_page(const share::Window& window, Offset from, Offset end, std::size_t runs_max) {
  for (std::int64_t runs = 0; from < end && std::cmp_less(runs, std::max<std::size_t>(runs_max, 1));) {
    const share::Part part = window.part_from(from);
    Offset last = part.last;
    if (part.state == share::State::kParked) {
      last = std::min(last, from + (static_cast<std::int64_t>(runs_max) - runs));
      runs += last - from;
    }
    if (part.state != share::State::kFinished) ++runs;
    from = last + 1;
  }
  return std::min(from, end);
}

// A plan finishes its jobs before their letters are in their topic. Such a job counts as unfinished, with its last try left.
// So does a letter that is on its way back, and a job whose result is not in its topic yet.
share::Part part_with_letters(const PartitionHost& host, const std::string& group,
                              const share::Window& window, Offset at) {
  share::Part part = window.part_from(at);
  if (part.has_result())
    return {at, part.last, share::State::kAvailable,
            static_cast<std::int16_t>(std::max(part.deliveries - 1, 0))};
  if (part.state != share::State::kFinished) return part;
  for (const partition::MovePlan& plan : host.partition().moves().plans()) {
    if (plan.group != group) continue;
    const std::vector<share::Part>& moving = plan.is_redrive() ? plan.sent_back : plan.letters;
    const auto letter = std::ranges::lower_bound(moving, at, {}, &share::Part::last);
    if (letter == moving.end()) continue;
    if (letter->first <= at)
      return {at, letter->last, share::State::kAvailable,
              static_cast<std::int16_t>(std::max(letter->deliveries - 1, 0))};
    part.last = std::min(part.last, letter->first - 1);
  }
  return part;
}

// A restored back-off would lack its wait, so no signal could end it. A ready job comes once, and its worker waits again.
void show_waiting_as_ready(const partition::StepTable& steps, const StepKeeper& keeper, UnfinishedRun& run) {
  const auto waits = [&](Offset job) { return keeper.has_uncommitted(job) || steps.awaited_by(job); };
  const bool first_waits = waits(run.first);
  for (Offset job = run.first + 1; job <= run.last; ++job)
    if (first_waits || waits(job)) run.last = job - 1;
  if (first_waits) run.due_ms = run.deliveries == 0 && run.rank ? kDueAlready : 0;
}

UnfinishedJobs unfinished_page(PartitionHost& host, const std::string& group, Offset from, Offset end,
                               std::size_t runs_max, const ParkedRuns& parked,
                               const DoubtfulFollowers& followers, ShardContext& shard) {
  const std::int64_t wall_ms = shard.clock().wall_ms();
  static const share::Window kUntouched;
  const share::Window* window = host.share()->window(group);
  if (window == nullptr) window = &kUntouched;
  UnfinishedJobs page{.end = end};
  for (Offset at = from; at < end;) {
    share::Part part = part_with_letters(host, group, *window, at);
    // A cancelled job that a worker still holds is finished.
    const auto revoked = part.state == share::State::kAcquired
                             ? host.share()->revocations().next_revoked(at, part.last)
                             : std::nullopt;
    if (revoked) part.last = std::max(at, *revoked - 1);
    if (revoked == at) part.state = share::State::kFinished;
    UnfinishedRun run{at, std::min(part.last, end - 1), part.deliveries};
    if (part.state == share::State::kParked) {
      const auto row = parked.find(at);
      run = row == parked.end() ? UnfinishedRun{at, at} : row->second;
    } else if (part.state == share::State::kBackingOff) {
      const share::Window::Range& range = window->find(at)->second;
      run.due_ms = range.ends_ms != 0
                       ? range.ends_ms
                       : wall_ms + std::max<std::int64_t>(host.share()->locks().ends_in_ms(group, at), 0);
    } else if (part.state == share::State::kAvailable && part.deliveries == 0) {
      const Offset ranked = window->next_ranked(at);
      run.last = std::min(run.last, std::max(at, ranked - 1));
      if (ranked == at) run.due_ms = kDueAlready;
    }
    if (part.state != share::State::kParked && part.state != share::State::kFinished) {
      const Offset ranked = window->next_ranked(at);
      run.last = std::min(run.last, std::max(at, ranked - 1));
      if (ranked == at) run.rank = window->rank_of(at);
    }
    if (run.due_ms > kDueAlready && group == host.name().topic && !host.share()->steps().is_unused())
      show_waiting_as_ready(host.partition().steps(), host.share()->steps(), run);
    // A doubtful follower loses its tries, its back-off and its rank.
    if (part.state != share::State::kFinished && followers.limit(run.first, run.last))
      run = {run.first, run.last};
    at = run.last + 1;
    if (part.state == share::State::kFinished) continue;
    UnfinishedRun* before = page.runs.empty() ? nullptr : &page.runs.back();
    if (before != nullptr && before->last + 1 == run.first && before->deliveries == run.deliveries &&
        before->due_ms == run.due_ms && run.due_ms != kDueAlready && !before->rank && !run.rank) {
      before->last = run.last;
    } else if (before == nullptr || page.runs.size() < runs_max) {
      page.runs.push_back(run);
    } else {
      page.end = run.first;
      break;
    }
  }
  return page;
}

}  // namespace

void list_unfinished(ShardContext& shard, LogId partition, std::string group, Offset from,
                     std::size_t runs_max, std::int64_t deadline_us, std::optional<Offset> listed_from,
                     std::move_only_function<void(ErrorCode, UnfinishedJobs)> done) {
  auto begin = [&shard, partition, group, from, runs_max, deadline_us, listed_from,
                answer_to = std::move(done)](PartitionHost* host) mutable {
    if (host == nullptr) return answer_to(ErrorCode::kNotLeaderOrFollower, {});
    const partition::JobBatches& batches = host->partition().batches();
    if (!listed_from && group == batches.group() && batches.followers().tally().open > 0)
      return answer_to(ErrorCode::kUnsupportedVersion, {});
    const Offset first = std::max(from, host->log_start());
    Offset end = host->partition().high_watermark();
    if (const share::Window* window = host->share()->window(group))
      end = end_of_page(*window, first, end, runs_max);
    const auto parked = std::make_shared<ParkedRuns>();
    const auto wants = [first, end](const share::Page& page) {
      return page.summary.lowest < end && page.summary.highest >= first;
    };
    const auto visit = [first, end, parked](const share::Page& page, const share::Row& row) {
      const bool is_due = row.deliveries == 0 && row.rank.is_given();
      if (row.offset >= first && row.offset < end)
        (*parked)[row.offset] = {row.offset, row.offset, row.deliveries,
                                 page.wait == share::Wait::kBackOff ? row.due_ms
                                 : is_due                           ? kDueAlready
                                                                    : 0,
                                 row.rank.is_given() ? std::optional(row.rank) : std::nullopt};
    };
    auto walked = [&shard, group, first, end, runs_max, parked, listed_from, from,
                   then = std::move(answer_to)](PartitionHost* leader, ErrorCode error) mutable {
      if (leader == nullptr) return then(error, {});
      // The page may rest on verdicts that are not committed yet, and a backup must not lose their jobs.
      const DoubtfulFollowers followers(leader->partition(), group, listed_from.value_or(Offset(0)), from);
      UnfinishedJobs page = unfinished_page(*leader, group, first, end, runs_max, *parked, followers, shard);
      leader->share()->when_committed(
          [found = std::move(page), last = std::move(then)](ErrorCode result) mutable {
            last(result, result == ErrorCode::kNone ? std::move(found) : UnfinishedJobs());
          });
    };
    walk_pages(shard, partition, {group, deadline_us, wants, visit, std::move(walked)});
  };
  with_known_jobs(shard, partition, std::move(group), deadline_us, std::move(begin));
}

}  // namespace kontiki::broker
