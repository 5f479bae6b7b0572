#include "broker/queue/steps/step_keeper.h"

#include "broker/replicas/partition_host.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

// A job frees its bytes only when it has saved its last step. So a step with a value up to this size may use the disk's reserve.
constexpr std::size_t kSmallStepBytes = 1024;

std::vector<StepKey> keys_changed_by(const partition::SaveSteps& save) {
  std::vector<StepKey> keys = save.awaited;
  keys.append_range(save.ended);
  for (const JobStep& step : save.steps) keys.push_back(step.key());
  std::ranges::sort(keys);
  return keys;
}

}  // namespace

// ---- decisions ------------------------------------------------------------------------------------------

void StepKeeper::decide(Offset job, std::vector<StepKey> keys, std::int64_t deadline_us, Task task) {
  defer({job, std::move(keys), deadline_us, std::move(task)});
}

void StepKeeper::defer(Decision decision) {
  log_.defer([this, deferred = std::move(decision)](bool may) mutable {
    may ? run(std::move(deferred)) : deferred.task(ErrorCode::kNotLeaderOrFollower, {});
  });
}

env::Task StepKeeper::resuming(Decision decision) {
  return [this, lead = log_.lifetime(), later = std::move(decision)]() mutable {
    lead.expired() || shard_.is_stopped() ? later.task(ErrorCode::kNotLeaderOrFollower, {})
                                          : defer(std::move(later));
  };
}

void StepKeeper::run(Decision decision) {
  if (shard_.clock().monotonic_us() >= decision.deadline_us)
    return decision.task(ErrorCode::kRequestTimedOut, {});
  if (const auto commands = uncommitted_.find(decision.job); commands != uncommitted_.end())
    for (Uncommitted& command : commands->second) {
      const auto is_changed = [&](StepKey key) { return std::ranges::binary_search(command.keys, key); };
      if (decision.keys.empty() || std::ranges::any_of(decision.keys, is_changed))
        return command.behind.push_back(std::move(decision));
    }
  ReadSteps read = decision.reader.read(host_, decision.job, decision.keys);
  if (!host_.serves()) return decision.task(ErrorCode::kNotLeaderOrFollower, {});
  if (read.pending) return host_.partition_log().await(*read.pending, resuming(std::move(decision)));
  const ErrorCode error = read.error;
  decision.task(error, std::move(read));
}

void StepKeeper::propose(partition::SaveSteps save, ShareCommitted done) {
  save.group = host_.name().topic;
  save.earlier_steps = static_cast<std::uint16_t>(host_.partition().steps().places_of(save.job).size());
  std::list<Uncommitted>& commands = uncommitted_[save.job];
  const auto command =
      commands.insert(commands.end(), {keys_changed_by(save), growth_by(save.job, save.steps)});
  auto committed = [this, job = save.job, command, answer_to = std::move(done)](ErrorCode error) mutable {
    // The log applies now, so the decisions go on in tasks of their own.
    for (Decision& decision : command->behind) shard_.executor().post(resuming(std::move(decision)));
    const auto of_job = uncommitted_.find(job);
    of_job->second.erase(command);
    if (of_job->second.empty()) uncommitted_.erase(of_job);
    if (answer_to) answer_to(error);
  };
  log_.propose(partition::encode(std::move(save)), {}, std::move(committed));
}

// ---- queries --------------------------------------------------------------------------------------------

bool StepKeeper::holds(const JobDelivery& delivery) const {
  const share::Window* window = log_.window(host_.name().topic);
  if (window == nullptr || delivery.job < host_.log_start() || revocations_.is_revoked(delivery.job))
    return false;
  const auto range = window->find(delivery.job);
  return range != window->ranges().end() && range->second.state == share::State::kAcquired &&
         range->second.holder->member == delivery.member && range->second.deliveries == delivery.deliveries;
}

bool StepKeeper::is_unused() const {
  return uncommitted_.empty() && host_.partition().steps().is_empty();
}

bool StepKeeper::may_have_waited(Offset job) const {
  return has_uncommitted(job) || host_.partition().steps().has_waits(job);
}

StepKeeper::Growth StepKeeper::growth_by(Offset job, const JobSteps& steps) const {
  Growth growth;
  for (const JobStep& step : steps) {
    const partition::StepPlace* before = host_.partition().steps().find(job, step.key());
    growth.steps += before == nullptr ? 1 : 0;
    growth.bytes += std::int64_t{partition::counted_bytes_of(step)} -
                    (before == nullptr ? 0 : std::int64_t{before->value_bytes});
  }
  return growth;
}

StepKeeper::Growth StepKeeper::size_of(Offset job) const {
  Growth all;
  for (const partition::StepPlace& place : host_.partition().steps().places_of(job)) {
    ++all.steps;
    all.bytes += place.value_bytes;
  }
  if (const auto commands = uncommitted_.find(job); commands != uncommitted_.end())
    for (const Uncommitted& command : commands->second) {
      all.steps += command.growth.steps;
      all.bytes += command.growth.bytes;
    }
  return all;
}

std::size_t StepKeeper::bytes_beside(Offset job, StepKey key) const {
  const partition::StepPlace* own = host_.partition().steps().find(job, key);
  return static_cast<std::size_t>(
      std::max<std::int64_t>(size_of(job).bytes - (own == nullptr ? 0 : std::int64_t{own->value_bytes}), 0));
}

std::optional<StepRefusal> StepKeeper::refusal_of(Offset job, const JobSteps& steps) const {
  const Growth growth = growth_by(job, steps), before = size_of(job);
  const Growth all{before.steps + growth.steps, before.bytes + growth.bytes};
  if (growth.steps > 0 && std::cmp_greater(all.steps, kJobStepsMax))
    return StepRefusal{
        ErrorCode::kMessageTooLarge,
        fmt::format("a job has at most {} steps and signals: keep the position of a loop in the "
                    "job's cursor, or add further jobs",
                    kJobStepsMax)};
  if (growth.bytes > 0 && std::cmp_greater(all.bytes, kJobStepBytesMax))
    return StepRefusal{ErrorCode::kMessageTooLarge,
                       fmt::format("the job's steps would have {} bytes, and may have {}: store large values "
                                   "elsewhere, and save their names",
                                   all.bytes, kJobStepBytesMax)};
  return lack_of_room(job, steps, growth);
}

bool StepKeeper::has_room_for_call(Offset job) const {
  const partition::Calls& calls = host_.partition().calls();
  const auto child = host_.partition().children().child_at(job);
  const auto depth =
      static_cast<std::uint8_t>(child ? std::min<int>(child->family.origin.depth + 1, kChildDepthMax) : 1);
  return calls.bytes_at_depth(depth) < partition::Calls::kReservedBytesOfDepth ||
         (calls.saved_bytes() < partition::Calls::kSavedBytesMax &&
          !shard_.state_budget().room_of(host_.id()).is_full());
}

// Jobs that have begun get a quarter more memory, since only their ends free some. So do calls, because a parent that is
// refused keeps a worker from the children whose ends would free memory.
std::optional<StepRefusal> StepKeeper::lack_of_room(Offset job, const JobSteps& steps, Growth growth) const {
  const partition::StepTable& table = host_.partition().steps();
  const bool has_begun =
      !table.places_of(job).empty() || std::ranges::contains(steps, StepKind::kCall, &JobStep::kind);
  if (growth.steps > 0) {
    const intake::StateRoom room = shard_.state_budget().room_of(host_.id());
    if (has_begun ? !room.takes_tokens : room.is_full())
      return StepRefusal{ErrorCode::kNotEnoughReplicas, room.refusal("steps").message};
    constexpr std::size_t kBytesMax = partition::StepTable::kBytesMax;
    if (table.bytes() >= kBytesMax + (has_begun ? kBytesMax / 4 : 0))
      return StepRefusal{ErrorCode::kNotEnoughReplicas,
                         "the unfinished jobs of this partition have too many steps: try later, or give the "
                         "queue more partitions"};
  }
  const auto is_small = [](const JobStep& step) {
    return step.kind != StepKind::kCursor && step.value.size() <= kSmallStepBytes;
  };
  const auto least =
      std::ranges::all_of(steps, is_small) ? multiraft::DiskRoom::kReserve : multiraft::DiskRoom::kEnough;
  if (steps.empty() || host_.replica()->finds_room(least)) return std::nullopt;
  return StepRefusal{ErrorCode::kNotEnoughReplicas,
                     "the disks of too many brokers are nearly full: delete topics, or keep less of them"};
}

}  // namespace kontiki::broker
