#include "sim/check/job_flows.h"

#include "kafka/job_headers.h"
#include "model/job_batch_headers.h"
#include "partition/command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::sim {
namespace {

class FlowHistory {
 public:
  explicit FlowHistory(const std::set<std::int64_t>& accepted) : accepted_(accepted) {}

  const std::string& mistake() const { return mistake_; }

  void add(Offset offset, const RecordBatchView::Record& record) {
    const JobBatchFields fields = JobBatchFields::of(record);
    const Job& job = open_[offset] = {
        std::string(as_text(record.value.value_or(Bytes()))), std::string(fields.batch.value_or("")),
        std::string(fields.after.value_or("")), std::string(fields.when.value_or("accepted"))};
    Batch& batch = batches_[job.batch];
    ++batch.open;
    const bool is_redriven = kafka::last_header(record, kafka::kRedrivesHeader).has_value();
    batch.has_twins |= !first_adds_.emplace(job.name, offset).second && !is_redriven;
    if (!job.after.empty()) followed_[job.name] = job.after;
    if (const auto failure = batch.failed.find(job.name); failure != batch.failed.end() && is_redriven)
      batch.failed.erase(failure);
  }

  void apply(const partition::Command& command) {
    if (const auto* change = std::get_if<share::Change>(&command)) apply(*change);
    const auto* note = std::get_if<share::NoteJobs>(&command);
    if (note == nullptr) return;
    for (const Offset offset : note->cancelled)
      if (const auto job = open_.find(offset); job != open_.end()) job->second.is_cancelled = true;
    for (const share::Change& change : note->changes) apply(change);
  }

  void judge(const ListedResults& list) {
    const std::vector<Result>& all = batches_[list.batch].accepted;
    // An acceptance stays, so the list has the first ones.
    std::vector<Result> right(all.begin(), all.begin() + std::min(std::ssize(all), list.accepted));
    std::ranges::sort(right);
    std::vector<std::int64_t> jobs;
    jobs.reserve(right.size());
    for (const Result& one : right) jobs.push_back(one.second.value);
    const bool is_right =
        std::ssize(list.jobs) == list.accepted &&
        (batches_[list.batch].has_twins ? std::ranges::is_permutation(jobs, list.jobs) : jobs == list.jobs);
    if (!is_right && mistake_.empty())
      mistake_ = fmt::format("the batch {:?} counts {} accepted members, and lists the results of {}",
                             list.batch, list.accepted, fmt::join(list.jobs, " "));
  }

 private:
  // These are the offsets of a member's first add, and of its accepted job.
  using Result = std::pair<Offset, Offset>;
  struct Job {
    std::string name;
    std::string batch;
    std::string after;
    std::string when;
    bool is_released = false;
    bool is_cancelled = false;
  };
  struct Batch {
    std::int64_t open = 0;
    std::multiset<std::string> failed = {};
    std::vector<Result> accepted = {};
    // A clock that jumps ends the tokens, so a repeated add was stored again. Names then tell no first add.
    bool has_twins = false;
  };

  void apply(const share::Change& change) {
    // A job that comes back from a page has its old rank.
    for (const auto& [offset, rank] : change.ranks)
      if (const auto job = open_.find(offset); job != open_.end() && !change.edit) {
        if (std::exchange(job->second.is_released, true)) complain(offset, job->second, "is released twice");
        expect(offset, job->second, "is released");
      }
    for (const share::Part& part : change.parts)
      for (auto at = open_.lower_bound(part.first); at != open_.end() && at->first <= part.last;)
        at = apply(part, at->first, at->second) ? open_.erase(at) : std::next(at);
  }

  // Returns whether the job has ended.
  bool apply(const share::Part& part, Offset offset, const Job& job) {
    const bool waits = !job.after.empty() && !job.is_released;
    if (part.state == share::State::kAcquired && waits) complain(offset, job, "starts, and is not released");
    if (part.state != share::State::kFinished && part.state != share::State::kArchiving) return false;
    if (waits && !job.is_cancelled) expect(offset, job, part.is_dead() ? "dies" : "is cancelled");
    Batch& batch = batches_[job.batch];
    --batch.open;
    if (part.is_dead() || job.is_cancelled || !accepted_.contains(offset.value))
      batch.failed.insert(job.name);
    else
      batch.accepted.emplace_back(first_adds_.at(job.name), offset);
    return true;
  }

  // The steps of the simulator's flows form no circle.
  bool has_open_earlier_step(const Batch& batch) {
    std::set<std::string> steps;
    for (const std::string& member : batch.failed)
      if (followed_.contains(member)) steps.insert(followed_.at(member));
    return std::ranges::any_of(steps, [this](const std::string& step) {
      return batches_[step].open > 0 || has_open_earlier_step(batches_[step]);
    });
  }

  void expect(Offset offset, const Job& job, std::string_view event) {
    const Batch& batch = batches_[job.after];
    const bool has_failed = !batch.failed.empty();
    if (job.when != "accepted" && has_open_earlier_step(batch))
      complain(offset, job, fmt::format("{} while an earlier step can still run", event));
    const std::string_view right = batch.open > 0                         ? "waits"
                                   : job.when == "accepted" && has_failed ? "dies"
                                   : job.when == "failed" && !has_failed  ? "is cancelled"
                                                                          : "is released";
    if (event != right)
      complain(offset, job,
               fmt::format("{}, with {} unfinished and {} failed members", event, batch.open,
                           batch.failed.size()));
  }

  void complain(Offset offset, const Job& job, std::string_view what) {
    if (mistake_.empty())
      mistake_ = fmt::format("the job at offset {} (after {:?}, when {}) {}", offset.value, job.after,
                             job.when, what);
  }

  const std::set<std::int64_t>& accepted_;
  std::map<Offset, Job> open_;
  std::map<std::string, Batch> batches_;
  // The keys of these two are the names of jobs.
  std::map<std::string, Offset> first_adds_;
  std::map<std::string, std::string> followed_;
  std::string mistake_;
};

}  // namespace

std::string judge_job_flows(const FoundLog& log, const std::set<std::int64_t>& accepted,
                            const std::vector<ListedResults>& lists) {
  FlowHistory history(accepted);
  for (const Entry& entry : log.entries) {
    if (entry.header.kind == EntryKind::kCommand)
      if (const auto command = partition::decode(entry.payload.bytes())) history.apply(*command);
    if (entry.header.kind != EntryKind::kData) continue;
    RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
      history.add(entry.header.base_offset + std::int64_t{record.offset_delta}, record);
      return true;
    });
  }
  for (const ListedResults& list : lists) history.judge(list);
  return history.mistake();
}

}  // namespace kontiki::sim
