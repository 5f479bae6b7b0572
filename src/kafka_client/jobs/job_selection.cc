#include "kafka_client/jobs/job_selection.h"

#include "base/utf8.h"
#include "kafka_client/jobs/held_jobs.h"
#include "kafka_client/partition_requests.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using kafka::ListJobsRequest;
using kafka::ListJobsResponse;

constexpr std::int64_t kSelectedPageUs = 2 * kSecondUs;  // then no further request is sent
constexpr std::int64_t kSelectionTurnUs = 10 * kSecondUs;
constexpr std::size_t kSelectedPageBytesMax = 1u << 20;
constexpr std::size_t kSelectedErrorBytesMax = 200;

// The next job to look at.
struct SelectionCursor {
  std::int64_t due_ms = 0;  // in a list by due time
  std::int64_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t end = 0;  // of the partition, when its first answer came; 0: none has come

  static Outcome<SelectionCursor> of(std::string_view given) {
    SelectionCursor cursor;
    std::string_view rest = given;
    for (std::int64_t* number : {&cursor.due_ms, &cursor.partition, &cursor.offset, &cursor.end}) {
      const std::string_view digits = rest.substr(0, rest.find('_'));
      std::from_chars(digits.data(), digits.data() + digits.size(), *number);
      rest.remove_prefix(std::min(digits.size() + 1, rest.size()));
    }
    if (given.empty() || (cursor.text() == given && !given.contains('-'))) return cursor;
    return refuse(Code::kBadRequest, "The cursor is not one that an earlier answer has given.");
  }
  std::string text() const { return fmt::format("{}_{}_{}_{}", due_ms, partition, offset, end); }
  std::string text_in(const Queue& queue) const { return partition < queue.partitions ? text() : ""; }
  friend auto operator<=>(const SelectionCursor&, const SelectionCursor&) = default;
};

Outcome<ListJobsRequest> request_of_selection(const Queue& queue, const JobSelection& selection) {
  ListJobsRequest request{
      .topic = queue.name, .error = selection.error, .sorts_by_due = selection.sort == "due"};
  if (auto valid = selection.text.validate(); !valid) return unexpected(valid.error());
  if (selection.key) request.key = Slice::copy_of(*selection.key);
  if (selection.sort && selection.sort != "due" && selection.sort != "offset" &&
      (selection.sort != "priority" || selection.state != "ready"))
    return refuse(
        Code::kBadRequest,
        "Jobs can be sorted by offset or by due. With the state ready, they can be sorted by priority.");
  if (selection.error && (selection.error->size() > kSelectedErrorBytesMax || !is_utf8(*selection.error)))
    return refuse(Code::kBadRequest,
                  "The error must be a job's whole last error, which is a text of up to 200 bytes.");
  const bool is_retrying = selection.state == "retrying";
  const std::string why = selection.why.value_or(is_retrying ? "backoff" : "");
  const auto* wait = std::ranges::find(kJobWaits, why);
  if (wait == kJobWaits.end() || selection.why == "")
    return refuse(Code::kBadRequest, fmt::format("The value of why must be one of {}.",
                                                 fmt::join(kJobWaits.begin() + 1, kJobWaits.end(), ", ")));
  if (is_retrying && why != "backoff")
    return refuse(Code::kBadRequest,
                  "A retrying job waits for its back-off. Leave out either the state or why.");
  request.why = static_cast<std::int8_t>(wait - kJobWaits.begin());
  const std::string state =
      is_retrying ? "waiting"
                  : selection.state.value_or(request.has_waiting_filter() ? "waiting" : "unfinished");
  const auto* named = std::ranges::find(kJobStates, state);
  if (named == kJobStates.end() && state != "unfinished")
    return refuse(Code::kBadRequest, fmt::format("The state must be one of {}, retrying, unfinished.",
                                                 fmt::join(kJobStates, ", ")));
  static_assert(std::ssize(kJobStates) == ListJobsRequest::kUnfinished);
  request.state = static_cast<std::int8_t>(named - kJobStates.begin());
  if (request.has_waiting_filter() && state != "waiting")
    return refuse(Code::kBadRequest,
                  "Only waiting and retrying jobs can be chosen by why or error, or sorted by due time.");
  return request;
}

Outcome<> check_job_filter(const ListJobsRequest& request) {
  if (request.state == ListJobsRequest::kWaiting || request.state == ListJobsRequest::kUnfinished) return {};
  return refuse(
      Code::kBadRequest,
      "Choose the state waiting, retrying or unfinished. Jobs of other states cannot be listed by key. Of those, only ready jobs can be counted, or cancelled all at once.");
}

struct SiftedJobs {
  std::int64_t searched = 0;       // as in a JobPage
  std::int64_t without_error = 0;  // as in a JobTally
};

// Returns whether only ready jobs are chosen. The brokers' filter by key lacks that state, so such a request asks for
// unfinished jobs, and the caller drops the others. Without a key, the leader passes the waiting jobs unread.
Outcome<bool> prepare_walk(ListJobsRequest& request) {
  if (request.state != ListJobsRequest::kReady)
    return check_job_filter(request).transform([] { return false; });
  if (request.key) request.state = ListJobsRequest::kUnfinished;
  return true;
}

void keep_ready_jobs(ListJobsResponse& answer) {
  std::erase_if(answer.jobs, [](const auto& job) { return job.state != ListJobsRequest::kReady; });
}

// Leaves the first `jobs_max` jobs that pass the filter in the answer.
SiftedJobs keep_matching_jobs(ListJobsResponse& answer, const TextFilter& filter, std::int32_t jobs_max) {
  SiftedJobs sifted;
  for (ListJobsResponse::Job& job : std::exchange(answer.jobs, {})) {
    ++sifted.searched;
    if (!filter.takes_content(job)) continue;
    if (!filter.takes_error(job.last_error)) {
      const bool has_failed = job.delivery_count > (job.state == ListJobsRequest::kLocked ? 1 : 0);
      if (has_failed && job.last_error.empty()) ++sifted.without_error;
    } else if (std::ssize(answer.jobs) < jobs_max) {
      answer.jobs.push_back(std::move(job));
    } else {
      answer.cursor = job.offset;
      answer.cursor_ms = job.place_ms();
      --sifted.searched;
      break;
    }
  }
  return sifted;
}

// Partition after partition, by offset. It moves the cursor behind the answer.
Task<ListJobsResponse> ask_at_cursor(Client& client, ListJobsRequest& request, const TextFilter& filter,
                                     SelectionCursor& next, std::string_view action, SiftedJobs& sifted) {
  request.partition = static_cast<std::int32_t>(next.partition);
  request.cursor = next.offset;
  ListJobsResponse answer = co_await ask_for_candidates(client, request, filter, action);
  if (next.end == 0) next.end = answer.end_offset;
  while (!answer.jobs.empty() && answer.jobs.back().offset >= next.end) answer.jobs.pop_back();
  sifted = keep_matching_jobs(answer, filter, request.jobs_max);
  next.offset = answer.cursor;
  if (answer.cursor < 0 || answer.cursor >= next.end) next = {.partition = next.partition + 1};
  co_return answer;
}

std::size_t bytes_of_selected(const ListJobsResponse::Job& job) {
  std::size_t bytes = job.key.value_or(Slice()).size() + job.value.value_or(Slice()).size();
  for (const auto& header : job.headers)
    bytes += sizeof header + header.name.size() + header.value.value_or(Slice()).size();
  return bytes;
}

// The earliest jobs of several partitions. The page ends where the first of their answers ends.
class EarliestJobs {
 public:
  explicit EarliestJobs(std::int32_t limit) : limit_(limit) {}

  void add(std::int32_t partition, ListJobsResponse answer) {
    if (answer.cursor >= 0) end_at({answer.cursor_ms, partition, answer.cursor});
    for (ListJobsResponse::Job& job : answer.jobs) {
      bytes_ += bytes_of_selected(job);
      QueueJob& kept = jobs_[{job.place_ms(), partition, job.offset}];
      kept.place = {partition, job.offset};
      kept.facts = std::move(job);
    }
    while (!jobs_.empty()) {
      const auto last = std::prev(jobs_.end());
      if (std::ssize(jobs_) > limit_ || (jobs_.size() > 1 && bytes_ > kSelectedPageBytesMax))
        end_at(last->first);
      if (!next_ || last->first < *next_) return;
      bytes_ -= bytes_of_selected(last->second.facts);
      jobs_.erase(last);
    }
  }

  JobPage take_page() {
    JobPage page{.cursor = next_ ? next_->text() : ""};
    for (auto& [place, job] : jobs_) page.jobs.push_back(std::move(job));
    return page;
  }

 private:
  void end_at(const SelectionCursor& place) { next_ = std::min(place, next_.value_or(place)); }

  const std::int32_t limit_;
  std::map<SelectionCursor, QueueJob> jobs_;  // Invariant: all come before next_.
  std::size_t bytes_ = 0;
  std::optional<SelectionCursor> next_;
};

Task<JobPage> list_by_due_time(Client& client, const Queue& queue, const ListJobsRequest& request,
                               const TextFilter& filter, const SelectionCursor& from,
                               std::string_view action) {
  EarliestJobs earliest(request.jobs_max);
  std::int64_t searched = 0;
  auto ask = [&](std::int32_t partition) -> Task<std::int32_t> {
    ListJobsRequest one = request;
    one.partition = partition;
    one.cursor_ms = from.due_ms;
    one.cursor = partition < from.partition ? INT64_MAX : partition == from.partition ? from.offset : 0;
    ListJobsResponse answer = co_await ask_for_candidates(client, one, filter, action);
    searched += keep_matching_jobs(answer, filter, one.jobs_max).searched;
    earliest.add(partition, std::move(answer));
    co_return partition;
  };
  co_await in_each_partition<std::int32_t>(queue.partitions, ask);
  JobPage page = earliest.take_page();
  page.searched = searched;
  co_return page;
}

// The brokers apply a filter by the whole error, so the retries without an error need a count of their own.
Task<std::int64_t> count_retries_without_error(Client& client, const Queue& queue,
                                               const JobSelection& selection) {
  if (selection.error.value_or("").empty() || selection.why.value_or("backoff") != "backoff") co_return 0;
  JobSelection unknown{.state = "retrying", .key = selection.key, .error = "", .text = selection.text};
  unknown.text.error_contains.reset();
  unknown.text.error_like.reset();
  JobTally tally;
  co_await count_selected_jobs(client, queue, unknown, tally);
  co_return tally.jobs;
}

// Moves the cursor on to the next offset of the ranges. Returns false if there is none.
bool skip_to_ranges(const OffsetRanges& ranges, SelectionCursor& next, std::int32_t partitions) {
  const OffsetRange* range = range_from(ranges, static_cast<std::int32_t>(next.partition), next.offset);
  if (range == nullptr || range->partition != next.partition)
    next = {.partition = range == nullptr ? partitions : range->partition};
  if (range != nullptr) next.offset = std::max(next.offset, range->first);
  return next.partition < partitions;
}

void keep_jobs_in(const OffsetRanges& ranges, std::int32_t partition, ListJobsResponse& answer) {
  std::erase_if(answer.jobs, [&](const ListJobsResponse::Job& job) {
    const OffsetRange* range = range_from(ranges, partition, job.offset);
    return range == nullptr || range->partition != partition || range->first > job.offset;
  });
}

}  // namespace

bool can_be_run(std::string_view why) {
  return why != "key" && why != "key-limit" && why != "transaction";
}

Task<JobPage> list_selected_jobs(Client& client, const Queue& queue, const JobSelection& selection,
                                 std::int32_t limit, const std::string& cursor) {
  ListJobsRequest request = co_await request_of_selection(queue, selection);
  if (!request.has_filter())
    co_return co_await list_jobs(client, queue, *selection.state, limit, cursor, selection.text,
                                 selection.sort == "priority");
  SelectionCursor next = co_await SelectionCursor::of(cursor);
  const std::string action = fmt::format("filter the jobs of the queue '{}'", queue.name);
  co_await check_job_filter(request);
  request.jobs_max = std::min(limit, ListJobsRequest::kJobsMax);
  if (request.sorts_by_due)
    co_return co_await list_by_due_time(client, queue, request, selection.text, next, action);
  const std::int64_t until_us = client.loop().now_us() + kSelectedPageUs;
  JobPage page;
  for (std::size_t bytes = 0; next.partition < queue.partitions && request.jobs_max > 0 &&
                              bytes < kSelectedPageBytesMax && client.loop().now_us() < until_us;) {
    SiftedJobs sifted;
    ListJobsResponse answer = co_await ask_at_cursor(client, request, selection.text, next, action, sifted);
    page.searched += sifted.searched;
    for (ListJobsResponse::Job& job : answer.jobs) {
      bytes += bytes_of_selected(job);
      --request.jobs_max;
      const JobPlace place{request.partition, job.offset};
      page.jobs.push_back({place, std::move(job)});
    }
  }
  page.cursor = next.text_in(queue);
  co_return page;
}

Task<> count_selected_jobs(Client& client, const Queue& queue, const JobSelection& selection,
                           JobTally& tally) {
  ListJobsRequest request = co_await request_of_selection(queue, selection);
  const bool only_ready = co_await prepare_walk(request);
  SelectionCursor next = co_await SelectionCursor::of(tally.cursor);
  const std::string action = fmt::format("count the jobs of the queue '{}'", queue.name);
  request.only_counts = selection.text.is_empty() && !only_ready;
  request.jobs_max = ListJobsRequest::kJobsMax;
  request.value_bytes_max = 0;
  const auto add = [&tally](const std::string& error, std::int64_t jobs, std::string_view place = {}) {
    tally.jobs += jobs;
    tally.by_error.add(error, jobs);
    tally.by_pattern.add(error, jobs, {}, std::nullopt, place);
  };
  const std::int64_t until_us = client.loop().now_us() + kSelectionTurnUs;
  while (next.partition < queue.partitions && client.loop().now_us() < until_us) {
    SiftedJobs sifted;
    ListJobsResponse answer = co_await ask_at_cursor(client, request, selection.text, next, action, sifted);
    tally.without_error += sifted.without_error;
    if (only_ready) keep_ready_jobs(answer);
    for (const ListJobsResponse::Count& one : answer.counts) add(one.error, one.jobs, one.place);
    for (const ListJobsResponse::Job& job : answer.jobs) add(job.last_error, 1);
  }
  tally.cursor = next.text_in(queue);
  if (tally.cursor.empty())
    tally.without_error += co_await count_retries_without_error(client, queue, selection);
}

Task<> steer_selected_jobs(Client& client, const Queue& queue, Steer how, const JobSelection& selection,
                           std::int64_t limit, JobSweep& sweep) {
  if (selection.is_empty())
    co_await refuse(Code::kBadRequest, "Choose the jobs by state, why, key, name, batch or error.");
  ListJobsRequest request = co_await request_of_selection(queue, selection);
  // A worker may take a job between its listing and its cancellation.
  const SteeringScope scope{
      .spares_locked = how == Steer::kCancel && request.state != ListJobsRequest::kUnfinished,
      .runs_followers = how == Steer::kRun && request.why == ListJobsResponse::Job::kBatch,
      .ends_waits = how == Steer::kRun && request.why >= ListJobsResponse::Job::kSleep,
      .spares_signals = request.why != ListJobsResponse::Job::kSignal};
  const bool only_ready = co_await prepare_walk(request);
  if (how == Steer::kRun && (only_ready || !can_be_run(selection.why.value_or(""))))
    co_await refuse(Code::kBadRequest,
                    fmt::format("Only a job that waits for {} can be run now.", kWaitsThatRun));
  SelectionCursor next = co_await SelectionCursor::of(sweep.cursor);
  const std::string action = fmt::format("find the jobs of the queue '{}'", queue.name);
  request.value_bytes_max = 0;
  const std::int64_t until_us = client.loop().now_us() + kSelectionTurnUs;
  const bool is_previewed = !sweep.is_dry_run && !sweep.ranges.empty();
  bool has_locked = false;
  while (next.partition < queue.partitions && limit > 0 && client.loop().now_us() < until_us) {
    if (is_previewed && !skip_to_ranges(sweep.ranges, next, queue.partitions)) break;
    request.jobs_max = static_cast<std::int32_t>(std::min<std::int64_t>(limit, ListJobsRequest::kJobsMax));
    SiftedJobs sifted;
    ListJobsResponse answer = co_await ask_at_cursor(client, request, selection.text, next, action, sifted);
    if (is_previewed)
      keep_jobs_in(sweep.ranges, request.partition, answer);
    else
      sweep.without_error += sifted.without_error;
    if (only_ready) keep_ready_jobs(answer);
    std::vector<std::int64_t> offsets;
    offsets.reserve(answer.jobs.size());
    for (const ListJobsResponse::Job& job : answer.jobs) {
      offsets.push_back(job.offset);
      if (job.why == ListJobsResponse::Job::kChildren) ++sweep.parents;
      if (sweep.is_dry_run) append_range(sweep.ranges, {request.partition, job.offset, job.offset});
    }
    sweep.steered.found += std::ssize(offsets);
    limit -= std::ssize(offsets);
    if (offsets.empty() || sweep.is_dry_run) continue;
    const SteeredJobs steered = co_await steer_offsets(client, queue, how, request.partition, offsets, scope);
    sweep.steered.changed += steered.changed;
    has_locked |= steered.has_locked;
  }
  if (has_locked) co_await outwait_held_jobs(client);
  sweep.cursor = next.text_in(queue);
  if (sweep.cursor.empty() && !is_previewed)
    sweep.without_error += co_await count_retries_without_error(client, queue, selection);
}

}  // namespace kontiki::kafka_client
