// ChildReports: the steps of a round.

#include "broker/queue/children/child_ends.h"
#include "broker/queue/children/child_reports.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::size_t kCancelledChildrenAtOnce = 4096;

// A large message gets the time that a link of 1 MB/s takes.
constexpr std::int64_t kChildCallTimeoutUs = kPeerCallTimeoutUs + 2'500'000;

// A child whose earlier steps are missing becomes a dead letter, or fails in its parent, at its first delivery.
JobSteps steps_of_resumed_child(const Slice& saved) {
  auto steps = saved.empty() ? std::nullopt : decode_steps(saved.bytes());
  return steps ? steps_after_redrive(std::move(*steps)) : lost_steps(1);
}

}  // namespace

void ChildReports::report(const SharedRound& round, Due due) {
  auto answered = [this, round,
                   reported = std::move(due.reported)](CallResult<ReportChildrenCall> answer) mutable {
    round->has_failed = !answer;
    if (!answer || round->lead.expired()) return;
    if (!reported.empty()) settle(round, {.settled = std::move(reported)}, false);
    cancel(round, answer->closed);
  };
  ask_leader(shard_, std::move(due.report), std::move(answered), kChildCallTimeoutUs);
}

void ChildReports::resume(const SharedRound& round, ResumeChildrenCall call) {
  auto answered = [this, round, id = call.call,
                   numbers = call.numbers](CallResult<ResumeChildrenCall> answer) {
    round->has_failed = !answer || (!answer->is_closed && answer->steps.size() != numbers.size());
    if (round->has_failed || round->lead.expired()) return;
    if (answer->is_closed) return cancel(round, {id});
    const partition::Children::Family* family = host_.partition().children().family(id);
    std::vector<std::pair<Offset, Slice>> steps;
    for (std::size_t i = 0; family != nullptr && i < numbers.size(); ++i)
      if (const partition::Children::Row* row = family->find(numbers[i]); row != nullptr && row->awaits_steps)
        steps.emplace_back(row->job, std::move(answer->steps[i]));
    give_steps(round, std::move(steps));
  };
  ask_leader(shard_, std::move(call), std::move(answered), kChildCallTimeoutUs);
}

// No worker has read a child's steps before the second command, so a new leader can repeat the first.
void ChildReports::give_steps(const SharedRound& round, std::vector<std::pair<Offset, Slice>> steps) {
  log_.defer([this, round, all = std::move(steps)](bool may) {
    partition::SettleChildren command;
    for (const auto& [job, saved] : all) {
      if (!may || log_.is_astray()) break;
      if (JobSteps of_job = steps_of_resumed_child(saved); !of_job.empty())
        keeper_.propose({.job = job, .steps = std::move(of_job)}, nullptr);
      command.resumed.push_back(job);
    }
    round->has_failed |= !may || log_.is_astray();
    if (!round->has_failed) settle(round, std::move(command), false);
  });
}

void ChildReports::free_orphans(const SharedRound& round, const std::vector<Offset>& orphans) {
  partition::SettleChildren command;
  std::vector<std::pair<Offset, Slice>> without_steps;
  for (const Offset job : orphans) {
    const bool has_ended = host_.partition().children().child_at(job)->row.end != ChildEnd::kUnfinished;
    has_ended ? command.settled.push_back(job) : without_steps.push_back({job, Slice()});
  }
  if (!command.settled.empty()) settle(round, std::move(command), true);
  if (!without_steps.empty()) give_steps(round, std::move(without_steps));
}

// The cancelled children have ended, so the next report settles them.
void ChildReports::cancel(const SharedRound& round, const std::vector<CallId>& closed) {
  JobAdmin::Request request{.cancels = true};
  for (const CallId& call : closed) {
    const partition::Children::Family* family = host_.partition().children().family(call);
    if (family == nullptr || family->open == 0) continue;
    const std::size_t before = request.jobs.size();
    for (const partition::Children::Row& row : family->rows)
      if (row.is_open && row.end == ChildEnd::kUnfinished && request.jobs.size() < kCancelledChildrenAtOnce)
        request.jobs.push_back(row.job);
    if (request.jobs.size() > before) round->asked.push_back(call);
    if (request.jobs.size() == kCancelledChildrenAtOnce) ask_about(call);
  }
  if (request.jobs.empty()) return;
  std::ranges::sort(request.jobs);
  // A round that has changed nothing must not follow itself without a pause.
  job_admin_.steer(std::move(request), [round](ErrorCode error, std::size_t count) {
    round->has_failed |= error != ErrorCode::kNone || count == 0;
  });
}

void ChildReports::settle(const SharedRound& round, partition::SettleChildren command, bool as_ordinary) {
  log_.defer([this, round, as_ordinary, settling = std::move(command)](bool may) mutable {
    auto committed = [round](ErrorCode error) {
      if (round != nullptr) round->has_failed |= error != ErrorCode::kNone;
    };
    if (!may) return committed(ErrorCode::kNotLeaderOrFollower);
    const std::string& group = host_.name().topic;
    const auto time = [](std::int64_t ms) { return std::clamp<std::int64_t>(ms, 0, share::kTimeMaxMs); };
    settling.at_ms = time(shard_.dating_ms());
    settling.due_ms = time(shard_.clock().due_ms());
    if (const share::Window* window = log_.window(group); window != nullptr && !settling.settled.empty()) {
      const KeptEnds kept{
          .results = keeps_results(group),
          .null_results = keeps_results(group) && !host_.queue_settings().rules->has_auto_results(),
          .letters = as_ordinary && rules_of(settings_of(group)).has_dead_letters};
      share::Change change = finishing_of_children(group, *window, settling.settled, kept);
      change.decided_ms = std::max<std::int64_t>(shard_.clock().wall_ms() + 1, 1);
      if (!change.is_empty()) settling.changes.push_back(std::move(change));
    }
    if (awaits_results(group)) log_.wake_at_next_entry();
    log_.propose(partition::encode(settling), settling.changes, std::move(committed));
  });
}

}  // namespace kontiki::broker
