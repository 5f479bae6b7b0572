#include "broker/queue/job_facts.h"

#include "broker/queue/job_batch_facts.h"
#include "broker/queue/queues.h"
#include "broker/queue/steps/child_facts.h"
#include "broker/queue/steps/step_facts.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/gathered_list.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::FactPage;
using kafka::JobFact;

constexpr std::int64_t kForgottenOutcome = -1;
static_assert(share::JobNotes::kEndingsMax < FactPage::kRowsMax);

struct FactImport {
  const partition::Partition& state;
  const std::string& queue;
  const FactPage& page;
  std::vector<partition::Command> commands = {};
};

void list_cancelled_facts(const partition::Partition& state, FactPage& page) {
  for (auto job = state.moves().next_cancelled_job(Offset(page.from_offset));
       job && job->value < page.end_offset; job = state.moves().next_cancelled_job(*job + 1)) {
    page.rows.push_back({job->value, job->value});
    if (page.rows.size() == FactPage::kUsualRows) page.end_offset = job->value + 1;
  }
}

bool take_cancelled_facts(FactImport& into) {
  partition::CancelJobs jobs{{}, into.state.log_start_offset(), {}};
  for (const JobFact& row : into.page.rows)
    if (const Offset job(row.first_offset);
        job >= jobs.forget_below && !into.state.moves().is_cancelled_job(job))
      jobs.cancel.records.push_back({0, job, 0});
  if (!jobs.cancel.records.empty()) into.commands.emplace_back(std::move(jobs));
  return true;
}

void list_outcome_facts(const partition::Partition& state, FactPage& page) {
  const auto add = [&page](Offset first, Offset last, std::int64_t outcome, std::int64_t tries) {
    JobFact row{
        std::max(first.value, page.from_offset), std::min(last.value, page.end_offset - 1), {outcome, tries}};
    if (row.first_offset <= row.last_offset) page.rows.push_back(std::move(row));
  };
  add(Offset(0), state.job_notes().known_from() - 1, kForgottenOutcome, 0);
  for (const auto& [first, ending] : state.job_notes().endings()) {
    using End = share::JobNotes::End;
    // Facts have only the outcome. A mark of dropped results may also cover jobs that have not run yet.
    const End end = ending.end == End::kResultDropped ? End::kAccepted : ending.end;
    if (end != End::kAccepted || ending.deliveries != 1)
      add(first, ending.last, static_cast<std::int64_t>(end), ending.deliveries);
  }
}

// A job that is unfinished here runs again, and gets an outcome of its own.
bool take_outcome_facts(FactImport& into) {
  using Notes = share::JobNotes;
  const Notes& notes = into.state.job_notes();
  const share::Window* window = into.state.share_groups().find(into.queue);
  share::AdoptNotes adopted{.group = into.queue, .lowers_known_from = true};
  // The page says nothing about the jobs behind it.
  if (notes.known_from().value > into.page.end_offset) adopted.known_from = notes.known_from();
  std::set<Offset> kept;
  for (const JobFact& row : into.page.rows) {
    const std::int64_t outcome = row.numbers[0], tries = row.numbers[1];
    if (outcome < kForgottenOutcome || outcome > static_cast<std::int64_t>(Notes::End::kDropped) ||
        !std::in_range<std::int16_t>(tries))
      return false;
    const Offset last(row.last_offset);
    Offset at(row.first_offset);
    while (outcome != kForgottenOutcome && window != nullptr && at <= last &&
           adopted.endings.size() < Notes::kEndingsMax) {
      const share::Part part = window->part_from(at);
      const Notes::Ending ending{at, std::min(part.last, last), static_cast<Notes::End>(outcome),
                                 static_cast<std::int16_t>(tries)};
      if (part.state == share::State::kFinished)
        notes.ending_of(at) == ending ? void(kept.insert(at)) : adopted.endings.push_back(ending);
      at = ending.last + 1;
    }
    if (at <= last) adopted.known_from = std::max(adopted.known_from, last + 1);
  }
  for (const auto& [first, ending] : notes.endings())
    if (ending.last.value < into.page.end_offset && !kept.contains(first))
      adopted.gone_endings.push_back(first);
  if (adopted.known_from != notes.known_from() || !adopted.endings.empty() || !adopted.gone_endings.empty())
    into.commands.emplace_back(std::move(adopted));
  return into.page.from_offset == 0;
}

void list_error_facts(const partition::Partition& state, FactPage& page) {
  const share::JobNotes& notes = state.job_notes();
  std::size_t bytes = 0;
  for (auto job = notes.next_with_error(Offset(page.from_offset)); job && job->value < page.end_offset;
       job = notes.next_with_error(*job + 1)) {
    page.rows.push_back({job->value, job->value, {}, Slice::copy_of(as_bytes(notes.whole_error_of(*job)))});
    bytes += page.rows.back().text.size();
    if (page.rows.size() == FactPage::kUsualRows || bytes >= kFactTextBytes) page.end_offset = job->value + 1;
  }
}

bool take_error_facts(FactImport& into) {
  const share::JobNotes& notes = into.state.job_notes();
  share::AdoptNotes adopted{.group = into.queue};
  for (auto job = notes.next_with_error(Offset(into.page.from_offset));
       job && job->value < into.page.end_offset; job = notes.next_with_error(*job + 1))
    if (!std::ranges::binary_search(into.page.rows, job->value, {}, &JobFact::first_offset))
      adopted.gone_errors.push_back(*job);
  for (const JobFact& row : into.page.rows)
    if (const Offset job(row.first_offset); notes.whole_error_of(job) != row.text.text())
      adopted.errors.emplace_back(job, row.text.text());
  if (!adopted.errors.empty() || !adopted.gone_errors.empty()) into.commands.emplace_back(std::move(adopted));
  return true;
}

void list_id_facts(const partition::Partition& state, FactPage& page) {
  const partition::IdPage found =
      state.uniqueness().page(Offset(page.from_offset), Offset(page.end_offset), FactPage::kRowsMax);
  page.end_offset = found.to.value;
  for (const partition::KeptId& id : found.ids)
    page.rows.push_back({id.offset.value,
                         id.offset.value,
                         {static_cast<std::int64_t>(id.rule), static_cast<std::int64_t>(id.hash.first),
                          static_cast<std::int64_t>(id.hash.second), id.at_ms}});
}

// Each stretch of jobs whose ids differ becomes one command.
bool take_id_facts(FactImport& into) {
  constexpr int kEqualJobsMax = 32;  // in a row, inside of a stretch
  using Ids = std::vector<partition::KeptId>;
  const Offset end(into.page.end_offset);
  std::map<Offset, std::pair<Ids, Ids>> jobs;  // the present ones, and the wanted ones
  const partition::IdPage present =
      into.state.uniqueness().page(Offset(into.page.from_offset), end, 3 * FactPage::kRowsMax);
  for (const partition::KeptId& id : present.ids) jobs[id.offset].first.push_back(id);
  for (const JobFact& row : into.page.rows) {
    if (!std::in_range<std::uint8_t>(row.numbers[0])) return false;
    partition::KeptId& id = jobs[Offset(row.first_offset)].second.emplace_back();
    id.offset = Offset(row.first_offset);
    id.rule = static_cast<partition::IdRule>(row.numbers[0]);
    id.hash = {static_cast<std::uint64_t>(row.numbers[1]), static_cast<std::uint64_t>(row.numbers[2])};
    id.at_ms = row.numbers[3];
  }
  // The present ids from there on were not read, and count as different.
  if (present.to < end) {
    jobs[present.to];
    jobs[end - 1];
  }
  std::vector<partition::IdPage> pages;
  int equal_jobs = kEqualJobsMax;
  for (const auto& [job, ids] : jobs) {
    if (job < present.to && ids.first == ids.second) {
      ++equal_jobs;
      continue;
    }
    if (std::exchange(equal_jobs, 0) >= kEqualJobsMax) pages.emplace_back().from = job;
    pages.back().to = job + 1;
  }
  for (partition::IdPage& page : pages) {
    page.group = into.queue;
    for (auto at = jobs.find(page.from); at != jobs.end() && at->first < page.to; ++at)
      std::ranges::copy(at->second.second, std::back_inserter(page.ids));
    if (!page.is_valid()) return false;
    into.commands.emplace_back(std::move(page));
  }
  return true;
}

bool take_runs_of_batches(FactImport& into) {
  return take_batch_facts(into.state, into.queue, into.page, into.commands);
}

bool take_rows_of_steps(FactImport& into) {
  return take_step_facts(into.state, into.queue, into.page, into.commands);
}

bool take_rows_of_calls(FactImport& into) {
  return take_call_facts(into.state, into.queue, into.page, into.commands);
}

bool take_rows_of_children(FactImport& into) {
  return take_child_facts(into.state, into.queue, into.page, into.commands);
}

struct FactKind {
  std::string_view name;
  std::size_t numbers;  // of a row
  bool has_runs;        // otherwise a row is about one job
  void (*list)(const partition::Partition&, FactPage&);
  bool (*take)(FactImport&);  // false: a row is not sound
};
constexpr FactKind kFactKinds[] = {
    {kafka::kStepFacts, 0, false, list_jobs_with_steps, take_rows_of_steps},
    {kafka::kCallFacts, 0, false, list_call_facts, take_rows_of_calls},
    {kafka::kChildFacts, 0, false, list_child_facts, take_rows_of_children},
    {kafka::kCancelledFacts, 0, false, list_cancelled_facts, take_cancelled_facts},
    {kafka::kOutcomeFacts, 2, true, list_outcome_facts, take_outcome_facts},
    {kafka::kErrorFacts, 0, false, list_error_facts, take_error_facts},
    {kafka::kIdFacts, 4, false, list_id_facts, take_id_facts},
    {kafka::kMemberFacts, kafka::kBatchFactNumbers, true, list_batch_facts, take_runs_of_batches},
    {kafka::kFollowerFacts, kafka::kBatchFactNumbers, true, list_batch_facts, take_runs_of_batches},
};

// Null also if the page has impossible offsets.
const FactKind* kind_of_facts(const FactPage& page) {
  const FactKind* kind = std::ranges::find(kFactKinds, std::string_view(page.kind), &FactKind::name);
  const bool has_offsets = page.from_offset >= 0 && page.from_offset < page.end_offset &&
                           page.end_offset <= share::kOffsetMax.value;
  return has_offsets && kind != std::end(kFactKinds) ? kind : nullptr;
}

using FactsSet = std::move_only_function<void(kafka::ErrorCode)>;

void propose_facts(PartitionHost& host, const std::vector<partition::Command>& commands,
                   std::int64_t deadline_us, FactsSet done) {
  using kafka::ErrorCode;
  if (commands.empty()) return done(ErrorCode::kNone);
  auto answer = [then = std::move(done)](std::vector<ErrorCode> errors) mutable {
    std::erase(errors, ErrorCode::kNone);
    then(errors.empty() ? ErrorCode::kNone : errors.front());
  };
  const auto all = std::make_shared<GatheredList<ErrorCode>>(
      GatheredList<ErrorCode>{{}, commands.size(), std::move(answer)});
  for (const partition::Command& command : commands)
    host.propose(command, deadline_us, [all](ErrorCode error) { all->add({error}); });
}

// A promotion may come while the log is read. The source's steps must not follow those of this cluster's workers.
void propose_step_facts(ShardContext& shard, PartitionHost& host, std::vector<partition::Command> commands,
                        std::int64_t deadline_us, FactsSet done) {
  using kafka::ErrorCode;
  auto compared = [&shard, id = host.id(), was_copy = host.is_copy(), deadline_us,
                   answer = std::move(done)](const std::vector<partition::Command>& left) mutable {
    PartitionHost* leader = shard.host(id);
    if (leader == nullptr || !leader->serves()) return answer(ErrorCode::kNotLeaderOrFollower);
    if (was_copy && !leader->takes_copied()) return answer(ErrorCode::kPolicyViolation);
    if (!left.empty() && (!leader->replica()->finds_room() ||
                          leader->partition().steps().bytes() >= partition::StepTable::kCarriedBytesMax))
      return answer(ErrorCode::kNotEnoughReplicas);
    propose_facts(*leader, left, deadline_us, std::move(answer));
  };
  drop_present_steps(shard, host.id(), std::move(commands), deadline_us, std::move(compared));
}

}  // namespace

bool fill_facts(const partition::Partition& state, FactPage& page) {
  const FactKind* kind = kind_of_facts(page);
  if (kind != nullptr) kind->list(state, page);
  return kind != nullptr;
}

std::optional<std::vector<partition::Command>> commands_for_facts(const partition::Partition& state,
                                                                  const std::string& queue,
                                                                  const FactPage& page) {
  const FactKind* kind = kind_of_facts(page);
  if (kind == nullptr || page.rows.size() > FactPage::kRowsMax ||
      page.end_offset > state.high_watermark().value)
    return std::nullopt;
  std::int64_t from = page.from_offset;
  std::size_t bytes = 0;
  for (const JobFact& row : page.rows) {
    if (row.first_offset < from || row.last_offset < row.first_offset || row.last_offset >= page.end_offset ||
        (!kind->has_runs && row.last_offset != row.first_offset) || row.numbers.size() != kind->numbers ||
        bytes >= kFactTextBytes)
      return std::nullopt;
    from = row.first_offset;
    bytes += row.text.size();
  }
  FactImport into{state, queue, page};
  // A command that cannot be read would end every replica.
  const auto is_readable = [](const partition::Command& command) {
    return partition::decode(partition::encode(command).bytes()).has_value();
  };
  if (!kind->take(into) || !std::ranges::all_of(into.commands, is_readable)) return std::nullopt;
  return std::move(into.commands);
}

void set_facts(ShardContext& shard, PartitionHost& host, const FactPage& page, std::int64_t deadline_us,
               std::move_only_function<void(kafka::ErrorCode)> done) {
  using kafka::ErrorCode;
  auto commands = commands_for_facts(host.partition(), host.name().topic, page);
  if (commands && commands->size() == 1 && host.is_copy())
    if (auto* adopted = std::get_if<share::AdoptNotes>(&commands->front());
        adopted != nullptr && !shard.queues().memory().thin_out(host, *adopted))
      commands->clear();
  if (!commands || commands->empty()) return done(commands ? ErrorCode::kNone : ErrorCode::kInvalidRequest);
  if (kafka::is_kind_of_steps(page.kind) && shard.cluster().level() < metadata::kLevelOfSteps)
    return done(ErrorCode::kUnsupportedVersion);
  if (page.kind == kafka::kStepFacts)
    return propose_step_facts(shard, host, std::move(*commands), deadline_us, std::move(done));
  propose_facts(host, *commands, deadline_us, std::move(done));
}

}  // namespace kontiki::broker
