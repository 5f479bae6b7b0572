#include "broker/queue/steps/step_facts.h"

#include "base/fnv.h"
#include "broker/queue/steps/steps_reader.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace kontiki::broker {
namespace {

// These are the name and the other fields of a step, at most.
constexpr std::size_t kStepFrameBytes = kStepNameBytesMax + 40;

// It reads the steps of some jobs, in their order. It ends early when half of its time is over, or when `visit` says so.
struct StepsOfJobs {
  ShardContext& shard;
  LogId partition;
  std::vector<Offset> jobs;
  std::int64_t until_us;
  std::move_only_function<bool(std::size_t, ReadSteps)> visit;
  // It gets the number of the visited jobs.
  std::move_only_function<void(kafka::ErrorCode, std::size_t)> done;
  std::size_t next = 0;
  StepsReader reader = {};
};

std::int64_t half_way_to(ShardContext& shard, std::int64_t deadline_us) {
  const std::int64_t now_us = shard.clock().monotonic_us();
  return now_us + (deadline_us - now_us) / 2;
}

void read_steps_of_jobs(StepsOfJobs walk) {
  while (walk.next < walk.jobs.size()) {
    PartitionHost* host = walk.shard.host(walk.partition);
    if (host == nullptr || !host->serves())
      return walk.done(kafka::ErrorCode::kNotLeaderOrFollower, walk.next);
    if (walk.next > 0 && walk.shard.clock().monotonic_us() >= walk.until_us) break;
    ReadSteps read = walk.reader.read(*host, walk.jobs[walk.next]);
    if (const std::optional<ReadPlace> pending = read.pending)
      return host->partition_log().await(
          *pending, [rest = std::move(walk)]() mutable { read_steps_of_jobs(std::move(rest)); });
    if (!read.is_read()) return walk.done(read.error, walk.next);
    if (!walk.visit(walk.next++, std::move(read))) break;
  }
  walk.done(kafka::ErrorCode::kNone, walk.next);
}

// Only these steps can change without another state.
bool may_change_in_place(const JobStep& step) {
  return step.kind == StepKind::kCursor || step.state == StepState::kFailed ||
         (step.kind == StepKind::kCall && step.is_open());
}

bool may_lack(const partition::StepTable& table, Offset job, const JobStep& step) {
  const partition::StepPlace* place = table.find(job, step.key());
  if (place == nullptr) return true;
  if (place->state == StepState::kOpen) return !step.is_open() || may_change_in_place(step);
  return place->is_replaceable();
}

}  // namespace

std::int64_t steps_version_of(const partition::Partition& state) {
  if (state.steps().is_empty() && state.calls().is_empty() && state.children().open().empty()) return 0;
  const std::array numbers{state.steps().newest_entry().value, state.calls().changes(),
                           state.children().changes()};
  return static_cast<std::int64_t>(fnv1a(std::as_bytes(std::span(numbers))) | 1U);
}

bool is_open_for_facts(const partition::Partition& state, const std::string& queue, Offset job) {
  const share::Window* window = state.share_groups().find(queue);
  return job >= state.log_start_offset() &&
         (window == nullptr || window->part_from(job).state != share::State::kFinished);
}

void list_jobs_with_steps(const partition::Partition& state, kafka::FactPage& page) {
  const partition::StepTable& table = state.steps();
  std::size_t bytes = 0;
  for (auto job = table.next_job(Offset(page.from_offset)); job && job->value < page.end_offset;
       job = table.next_job(*job + 1)) {
    std::vector<std::uint64_t> entries;
    for (const partition::StepPlace& place : table.places_of(*job)) {
      entries.insert(entries.end(),
                     {place.entry.value, std::to_underlying(place.state), place.has_failed ? 1U : 0U});
      bytes += place.value_bytes + kStepFrameBytes;
    }
    page.rows.push_back(
        {job->value, job->value, {static_cast<std::int64_t>(fnv1a(std::as_bytes(std::span(entries))))}});
    if (bytes >= kFactTextBytes) page.end_offset = job->value + 1;
  }
}

void read_step_facts(ShardContext& shard, LogId partition, kafka::FactPage page, std::int64_t deadline_us,
                     std::move_only_function<void(kafka::ErrorCode, kafka::FactPage)> done) {
  std::vector<Offset> jobs;
  jobs.reserve(page.rows.size());
  for (const kafka::JobFact& row : page.rows) jobs.emplace_back(row.first_offset);
  const auto filled = std::make_shared<kafka::FactPage>(std::move(page));
  auto visit = [filled, bytes = std::size_t{0}](std::size_t row, ReadSteps read) mutable {
    // A job whose letter is on its way gets another try in the other cluster.
    for (JobStep& step : read.steps) step.has_failed = step.is_forgotten();
    read.steps.append_range(lost_steps(static_cast<std::size_t>(read.lost)));
    filled->rows[row].text = encode_steps(read.steps);
    bytes += filled->rows[row].text.size();
    return bytes < kFactTextBytes;
  };
  auto ended = [filled, answer = std::move(done)](kafka::ErrorCode error, std::size_t rows) mutable {
    if (rows < filled->rows.size()) filled->end_offset = filled->rows[rows].first_offset;
    // A job that has ended meanwhile has no steps.
    std::erase_if(filled->rows, [](const kafka::JobFact& row) { return row.text.empty(); });
    answer(error, std::move(*filled));
  };
  read_steps_of_jobs({shard, partition, std::move(jobs), half_way_to(shard, deadline_us), std::move(visit),
                      std::move(ended)});
}

bool take_step_facts(const partition::Partition& state, const std::string& queue, const kafka::FactPage& page,
                     std::vector<partition::Command>& into) {
  for (const kafka::JobFact& row : page.rows) {
    auto steps = decode_carried_steps(row.text.bytes());
    if (!steps) return false;
    const Offset job(row.first_offset);
    if (!is_open_for_facts(state, queue, job)) continue;
    std::erase_if(*steps, [&](const JobStep& step) { return !may_lack(state.steps(), job, step); });
    if (!steps->empty())
      into.emplace_back(partition::SaveSteps{.group = queue, .job = job, .steps = std::move(*steps)});
  }
  return true;
}

void drop_present_steps(ShardContext& shard, LogId partition, std::vector<partition::Command> commands,
                        std::int64_t deadline_us,
                        std::move_only_function<void(std::vector<partition::Command>)> done) {
  const auto all = std::make_shared<std::vector<partition::Command>>(std::move(commands));
  std::vector<Offset> jobs;
  std::vector<JobSteps*> wanted;
  for (partition::Command& command : *all) {
    auto& save = std::get<partition::SaveSteps>(command);
    if (std::ranges::none_of(save.steps, may_change_in_place)) continue;
    jobs.push_back(save.job);
    wanted.push_back(&save.steps);
  }
  auto visit = [of_jobs = std::move(wanted)](std::size_t job, const ReadSteps& present) {
    std::erase_if(*of_jobs[job], [&present](const JobStep& step) {
      return may_change_in_place(step) && std::ranges::contains(present.steps, step);
    });
    return true;
  };
  auto ended = [all, answer = std::move(done)](kafka::ErrorCode, std::size_t) mutable {
    std::erase_if(*all, [](const partition::Command& command) {
      return std::get<partition::SaveSteps>(command).steps.empty();
    });
    answer(std::move(*all));
  };
  read_steps_of_jobs({shard, partition, std::move(jobs), half_way_to(shard, deadline_us), std::move(visit),
                      std::move(ended)});
}

}  // namespace kontiki::broker
