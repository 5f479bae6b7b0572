// Lists and finds the jobs of a queue. A dead job is found by its letter, and an accepted one by its result, since its
// record may have left the queue.
#include "kafka_client/jobs/queue_jobs.h"

#include "base/printable.h"
#include "kafka/dead_letter.h"
#include "kafka/first_place.h"
#include "kafka/job_result.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/job_tries.h"
#include "kafka_client/partition_requests.h"
#include "metadata/result_topics.h"
#include "model/priority.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using kafka::ListJobsRequest;
using ListedFacts = kafka::ListJobsResponse::Job;

constexpr std::size_t kJobPageBytesMax = 1u << 20;  // then no further request is sent
constexpr std::int64_t kJobPageUs = 2 * kSecondUs;  // likewise

// The partitions of the queue are the first lanes. For dead jobs, those of its letters follow. A list by priority has
// a lane for each level of its one partition.
struct JobCursor {
  std::int32_t lane = 0;
  std::int64_t at = -1;
};

Outcome<JobCursor> job_cursor_of(std::string_view text) {
  JobCursor cursor;
  if (text.empty()) return cursor;
  const char* end = text.data() + text.size();
  const auto lane = std::from_chars(text.data(), end, cursor.lane);
  if (lane.ec == std::errc() && lane.ptr != end && *lane.ptr == '_' && cursor.lane >= 0) {
    const auto at = std::from_chars(lane.ptr + 1, end, cursor.at);
    if (at.ec == std::errc() && at.ptr == end && cursor.at >= -1) return cursor;
  }
  return refuse(Code::kBadRequest, "The cursor is not one that an earlier page has given.");
}

// None if another queue or group has given the job up.
std::optional<QueueJob> job_of_letter(const Queue& queue, std::int32_t partition, ListedFacts facts) {
  const kafka::HeaderTexts headers = header_texts_of(facts);
  const kafka::DeadLetter letter = kafka::read_dead_letter(headers, facts.key || facts.value);
  if (letter.topic != queue.name || (!letter.group.empty() && letter.group != queue.name))
    return std::nullopt;
  facts.delivery_count = -1;
  for (const auto& [name, value] : headers)
    if (value && name == std::string(kafka::kShareLetterPrefix) + "delivery.count")
      std::from_chars(value->data(), value->data() + value->size(), facts.delivery_count);
  for (const auto& [name, value] : headers)
    if (value && name == kLetterHistoryHeader) facts.history = *value;
  if (const JobHistory history = parse_history(facts.history); !history.tries.empty()) {
    facts.started_ms = history.tries.back().started_ms;
    facts.run_ms = history.tries.back().run_ms();
  }
  facts.last_error = letter.reason;
  if (letter.output != letter.reason) facts.trace = letter.output;
  QueueJob job{.place = {letter.partition, letter.offset}};
  for (const auto& [name, value] : headers)
    if (value && name == kafka::kLetterAddedHeader)
      std::from_chars(value->data(), value->data() + value->size(), job.added_ms);
  if (facts.state == ListJobsRequest::kDead)
    job.letter = JobPlace{partition, facts.offset};
  else
    facts.outcome = QueueJob::kRedrivenOrDropped;
  for (const auto& [name, value] : headers)
    if (value && name == kLetterStepsHeader) {
      job.steps = decode_steps(as_bytes(*value));
      job.lost_steps = job.steps ? 0 : 1;
    }
  job.facts = std::move(facts);
  return job;
}

// Until then the job has the time of its letter, by which the search tells the newest one of a name.
QueueJob dated_by_add(QueueJob job) {
  if (job.added_ms >= 0) job.facts.timestamp_ms = job.added_ms;
  return job;
}

std::optional<QueueJob> job_of_result(ListedFacts facts) {
  std::optional<kafka::ResultJob> origin;
  for (const auto& header : std::exchange(facts.headers, {}))
    if (header.value && header.name.text() == kafka::kResultJobHeader)
      origin = kafka::ResultJob::parse(header.value->text());
  if (!origin) return std::nullopt;
  return QueueJob{{origin->partition, origin->offset}, std::move(facts)};
}

std::optional<QueueJob> job_of_answer(const Queue& queue, const ListJobsRequest& request, ListedFacts facts) {
  if (request.of_letters && facts.ended_ms >= 0) return job_of_result(std::move(facts));
  if (request.of_letters) return job_of_letter(queue, request.partition, std::move(facts));
  const JobPlace place{request.partition, facts.offset};
  return QueueJob{place, std::move(facts)};
}

// A topic that is gone has none.
Task<std::int32_t> target_partitions(Client& client, const std::string& name) {
  if (name.empty()) co_return 0;
  const auto finding = client.topic(name);
  auto topic = co_await attempt(finding);
  if (!topic && topic.error().code == Code::kNoTopic) co_return 0;
  const TopicRef found = co_await std::move(topic);
  co_return static_cast<std::int32_t>(found->partitions.size());
}

Task<std::optional<QueueJob>> newest_in(Client& client, const Queue& queue, ListJobsRequest request,
                                        std::string_view action) {
  do {
    auto answer = co_await ask_partition(client, request, action);
    for (ListedFacts& facts : answer.jobs)
      if (auto job = job_of_answer(queue, request, std::move(facts))) co_return job;
    request.cursor = answer.cursor;
  } while (request.cursor >= 0);
  co_return std::nullopt;
}

bool is_newer_job(const QueueJob& job, const QueueJob& other) {
  return job.place.partition == other.place.partition ? job.place.offset > other.place.offset
                                                      : job.facts.timestamp_ms > other.facts.timestamp_ms;
}

Task<std::optional<QueueJob>> newest_of_all(Client& client, const Queue& queue,
                                            const ListJobsRequest& request, std::int32_t partitions,
                                            std::string_view action) {
  auto ask = [&](std::int32_t partition) {
    ListJobsRequest one = request;
    one.partition = partition;
    return newest_in(client, queue, std::move(one), action);
  };
  auto found = co_await in_each_partition<std::optional<QueueJob>>(partitions, ask);
  std::optional<QueueJob> newest;
  for (std::optional<QueueJob>& job : found)
    if (job && (!newest || is_newer_job(*job, *newest))) newest = std::move(job);
  co_return newest;
}

// Asks a topic of dead letters or of results.
Task<std::optional<QueueJob>> newest_in_target(Client& client, const Queue& queue,
                                               const ListJobsRequest& request, std::string_view action) {
  const std::int32_t partitions = co_await target_partitions(client, request.topic);
  co_return co_await newest_of_all(client, queue, request, partitions, action);
}

// A user who may not read the letters finds none.
Task<std::optional<QueueJob>> newest_letter(Client& client, const Queue& queue, ListJobsRequest request,
                                            std::string_view action) {
  request.topic = queue.rules.dead_letter_topic;
  request.of_letters = true;
  const auto searching = newest_in_target(client, queue, request, action);
  auto found = co_await attempt(searching);
  if (!found && found.error().code == Code::kForbidden) co_return std::nullopt;
  co_return co_await std::move(found);
}

Task<std::optional<QueueJob>> newest_result(Client& client, const Queue& queue, const JobName& name,
                                            std::string_view action) {
  ListJobsRequest request;
  request.topic = metadata::results_topic(queue.name);
  request.of_letters = true;
  request.id = name.id;
  if (!name.id) request.origin = kafka::result_origin(name.place.partition, name.place.offset);
  request.jobs_max = 1;
  request.value_bytes_max = INT32_MAX;
  co_return co_await newest_in_target(client, queue, request, action);
}

// For a job that is accepted, or whose outcome is forgotten.
Task<> add_stored_result(Client& client, const Queue& queue, QueueJob& job, std::string_view action) {
  if (job.facts.has_no_result) co_return;
  const JobName own{.place = job.place};
  // The queue's leader knows the topic. This broker may learn of it later, and must not show a value as null.
  if (queue.rules.has_auto_results()) {
    const std::string results = metadata::results_topic(queue.name);
    auto step = [&]() -> Task<> {
      const std::int32_t partitions = co_await target_partitions(client, results);
      if (partitions == 0)
        co_await refuse(Code::kUnavailable,
                        fmt::format("The topic '{}' is being changed. Try again.", results));
    };
    const auto awaiting = client.insist(step);
    auto known = co_await attempt(awaiting);
    if (known || known.error().code != Code::kForbidden)
      co_await std::move(known);  // the search reports that
  }
  const auto searching = newest_result(client, queue, own, action);
  auto found = co_await attempt(searching);
  ListedFacts& facts = job.facts;
  if (!found && found.error().code == Code::kForbidden) {
    facts.result_error = fmt::format("Reading the result needs the permission to read the topic '{}'.",
                                     metadata::results_topic(queue.name));
    co_return;
  }
  std::optional<QueueJob> stored = co_await std::move(found);
  // A log that has gone back in time may have had another job at this offset.
  if (stored && stored->facts.id == facts.id && stored->facts.timestamp_ms == facts.timestamp_ms) {
    facts.outcome = ListedFacts::kAccepted;
    facts.delivery_count = stored->facts.delivery_count;
    facts.ended_ms = stored->facts.ended_ms;
    facts.result = std::move(stored->facts.result);
    facts.result_error = std::move(stored->facts.result_error);
  } else if (facts.outcome == ListedFacts::kAccepted && facts.result_error.empty()) {
    // Such a queue stores no record for null. The value of a job that has started since then would still be there.
    const std::int64_t kept_since_ms = client.loop().clock.wall_ms() - metadata::kAutoResultsKeptMs;
    if (queue.rules.has_auto_results() && std::max(facts.timestamp_ms, facts.started_ms) > kept_since_ms)
      co_return;
    facts.result_error =
        "No result is kept: it has expired or was deleted, or the job ended while the queue kept no results.";
  }
}

// `job` is the newest one of that name in the queue and its letters. A newer one may have left only its result.
Task<> find_result(Client& client, const Queue& queue, const JobName& name, std::optional<QueueJob>& job,
                   std::string_view action) {
  if (job && (job->facts.state < ListJobsRequest::kDead || job->facts.ended_ms >= 0)) co_return;
  if (job && job->facts.state == ListJobsRequest::kFinished && job->facts.outcome <= ListedFacts::kAccepted) {
    co_await add_stored_result(client, queue, *job, action);
    co_return;
  }
  if (job && !name.id) co_return;
  const auto searching = newest_result(client, queue, name, action);
  auto found = co_await attempt(searching);
  if (!found && found.error().code == Code::kForbidden) co_return;
  std::optional<QueueJob> stored = co_await std::move(found);
  if (!stored) co_return;
  // A restore may move the saved jobs behind the offsets of newer ones.
  if (!job || is_newer_job(*stored, *job) || stored->facts.timestamp_ms > job->facts.timestamp_ms)
    job = std::move(stored);
}

Task<std::optional<QueueJob>> job_named(Client& client, const Queue& queue, const JobName& name,
                                        std::string_view action) {
  ListJobsRequest request;
  request.topic = queue.name;
  request.id = name.id;
  request.jobs_max = 1;
  request.value_bytes_max = INT32_MAX;
  std::optional<QueueJob> job;
  if (name.id) {
    job = co_await newest_of_all(client, queue, request, queue.partitions, action);
  } else {
    request.partition = name.place.partition;
    request.offset = name.place.offset;
    job = co_await newest_in(client, queue, request, action);
    request.offset = -1;
    request.origin = kafka::letter_origin(queue.name, name.place.partition, name.place.offset);
  }
  const bool has_ended = !job || job->facts.state >= ListJobsRequest::kDead;
  std::optional<QueueJob> letter;
  if (name.id || has_ended) letter = co_await newest_letter(client, queue, request, action);
  if (letter && job && letter->place == job->place) {
    // An earlier queue of this name may have left the letter.
    const bool is_its_own =
        job->facts.state == ListJobsRequest::kDead || (has_ended && job->facts.outcome < 0);
    if (is_its_own) {
      letter->facts.timestamp_ms = job->facts.timestamp_ms;
      job = std::move(letter);
    }
  } else if (letter && letter->letter &&
             (!job ||
              (is_newer_job(*letter, *job) && letter->facts.timestamp_ms >= job->facts.timestamp_ms))) {
    job = std::move(letter);
  }
  if (queue.rules.results_ms != 0) co_await find_result(client, queue, name, job, action);
  co_return job;
}

// A restore or a merge may have given the job another place. Its record, its letter and its result name the first one.
Task<std::optional<QueueJob>> job_moved_from(Client& client, const Queue& queue, JobPlace first,
                                             std::string_view action) {
  ListJobsRequest request;
  request.topic = queue.name;
  request.origin = kafka::first_place(queue.name, first.partition, first.offset);
  request.jobs_max = 1;
  std::optional<QueueJob> newest = co_await newest_of_all(client, queue, request, queue.partitions, action);
  std::vector<std::string> targets(1, queue.rules.dead_letter_topic);
  if (queue.rules.results_ms != 0) targets.push_back(metadata::results_topic(queue.name));
  request.of_letters = true;
  for (const std::string& target : targets) {
    request.topic = target;
    const auto searching = newest_in_target(client, queue, request, action);
    auto found = co_await attempt(searching);
    if (!found && found.error().code == Code::kForbidden) continue;
    std::optional<QueueJob> ended = co_await std::move(found);
    if (ended && (!newest || is_newer_job(*ended, *newest))) newest = std::move(ended);
  }
  if (!newest || newest->place.partition >= queue.partitions) co_return std::nullopt;
  const JobName present{.place = newest->place};
  std::optional<QueueJob> job = co_await job_named(client, queue, present, action);
  // An earlier queue of this name may have left the letter.
  if (job && job->facts.id != newest->facts.id) job.reset();
  co_return job;
}

}  // namespace

Task<JobPage> list_jobs(Client& client, const Queue& queue, std::string_view state, std::int32_t limit,
                        const std::string& cursor, const TextFilter& filter, bool by_priority) {
  const auto* named = std::ranges::find(kJobStates, state);
  if (named == kJobStates.end())
    co_await refuse(Code::kBadRequest,
                    fmt::format("The state must be one of {}.", fmt::join(kJobStates, ", ")));
  JobCursor next = co_await job_cursor_of(cursor);
  const std::string action = fmt::format("list the jobs of the queue '{}'", queue.name);
  ListJobsRequest request;
  request.state = static_cast<std::int8_t>(named - kJobStates.begin());
  by_priority &=
      request.state == ListJobsRequest::kReady && queue.rules.has_priorities && queue.partitions == 1;
  std::int32_t lanes = by_priority ? static_cast<std::int32_t>(kPriorities.size()) : queue.partitions;
  JobPage page;
  if (request.state == ListJobsRequest::kDead && cursor.empty()) {
    const MoveWait usual;
    const bool have_arrived = co_await await_moves_from(client, queue.name, queue.name, usual);
    page.has_late_letters = !have_arrived;
  }
  if (request.state == ListJobsRequest::kDead)
    lanes += co_await target_partitions(client, queue.rules.dead_letter_topic);
  const std::int64_t until_us = client.loop().now_us() + kJobPageUs;
  for (std::size_t bytes = 0;
       next.lane < lanes && std::ssize(page.jobs) < limit && bytes < kJobPageBytesMax;) {
    const std::int32_t lane = by_priority ? 0 : next.lane;
    if (by_priority) request.priority = static_cast<std::int8_t>(next.lane);
    request.of_letters = lane >= queue.partitions;
    request.topic = request.of_letters ? queue.rules.dead_letter_topic : queue.name;
    request.partition = request.of_letters ? lane - queue.partitions : lane;
    request.cursor = next.at;
    request.jobs_max =
        std::min(limit - static_cast<std::int32_t>(page.jobs.size()), ListJobsRequest::kJobsMax);
    auto answer = co_await ask_for_candidates(client, request, filter, action);
    for (ListedFacts& listed : answer.jobs) {
      auto job = job_of_answer(queue, request, std::move(listed));
      if (!job) continue;
      const ListedFacts& facts = job->facts;
      if (!filter.takes_error(facts.last_error) || !filter.takes_content(facts)) {
        ++page.searched;
        continue;
      }
      if (std::ssize(page.jobs) == limit) {
        const bool falls = request.state == ListJobsRequest::kFinished && !filter.looks_at_batch();
        answer.cursor = facts.offset + (falls ? 1 : 0);
        break;
      }
      for (const auto& header : facts.headers)
        bytes += header.name.size() + header.value.value_or(Slice()).size();
      bytes += facts.key.value_or(Slice()).size() + facts.value.value_or(Slice()).size();
      ++page.searched;
      page.jobs.push_back(dated_by_add(std::move(*job)));
    }
    next = {answer.cursor < 0 ? next.lane + 1 : next.lane, answer.cursor};
    if (client.loop().now_us() >= until_us) break;
  }
  if (next.lane < lanes) page.cursor = fmt::format("{}_{}", next.lane, next.at);
  co_return page;
}

Task<std::string> older_result_warning(Client& client, const Queue& queue,
                                       const std::vector<JobName>& names) {
  constexpr std::size_t kCheckedNamesMax = 10;
  for (std::size_t i = 0; queue.rules.results_ms != 0 && i < std::min(names.size(), kCheckedNamesMax); ++i) {
    if (!names[i].id) continue;
    // A user who cannot read the result is not shown it later either.
    const auto searching = newest_result(client, queue, names[i], "look for an older result");
    const auto found = co_await attempt(searching);
    if (found && *found)
      co_return fmt::format(
          "An older job {} has a result. The id shows that result again when the cancelled job is forgotten after "
          "--keep. Name the job by its place, or give each job its own id.",
          job_name_text(names[i]));
  }
  co_return "";
}

std::string job_name_text(const JobName& name) {
  return name.id ? fmt::format("with the id '{}'", printable(*name.id))
                 : fmt::format("at offset {} of partition {}", name.place.offset, name.place.partition);
}

std::string unknown_jobs_text(const Queue& queue, const std::vector<JobName>& names) {
  std::vector<std::string> texts;
  texts.reserve(names.size());
  for (const JobName& name : names) texts.push_back(job_name_text(name));
  const bool has_uuid = std::ranges::any_of(names, [](const JobName& name) {
    return name.id && name.id->size() == 36 && std::ranges::count(*name.id, '-') == 4;
  });
  return fmt::format(
      "The queue '{}' has no job {}. {}Finished jobs stay only for the time of --keep{}, and purged jobs are gone. "
      "`kontiki cluster health` names offsets that were lost to damage.",
      queue.name, fmt::join(texts, ", and none "),
      has_uuid ? "The MessageId of SQS is not a job's id; name such a job by its deduplication id, "
                 "or by partition and offset. "
               : "",
      queue.rules.results_ms != 0 ? " or --results" : "");
}

Outcome<> check_job_name(const Queue& queue, const JobName& name) {
  if (name.id && name.id->size() > kJobIdBytesMax)
    return refuse(
        Code::kBadRequest,
        fmt::format("An id may have {} bytes here. Name the job by partition and offset.", kJobIdBytesMax));
  if (!name.id && name.place.partition >= queue.partitions)
    return refuse(Code::kNoPartition,
                  fmt::format("The queue '{}' has no partition {}.", queue.name, name.place.partition));
  return {};
}

Task<QueueJob> find_job(Client& client, const Queue& queue, const JobName& name) {
  co_await check_job_name(queue, name);
  const std::string action =
      fmt::format("find the job {} in the queue '{}'", job_name_text(name), queue.name);
  std::optional<QueueJob> job = co_await job_named(client, queue, name, action);
  if (job && job->facts.state == ListJobsRequest::kDead && !job->letter &&
      !queue.rules.dead_letter_topic.empty()) {
    const MoveWait usual;
    const bool have_arrived = co_await await_moves_from(client, queue.name, queue.name, usual);
    job = co_await job_named(client, queue, name, action);
    if (job && job->facts.state == ListJobsRequest::kDead && !job->letter)
      job->has_late_letter = !have_arrived;
  }
  const bool may_have_moved = !job || (job->facts.state == ListJobsRequest::kFinished &&
                                       job->facts.outcome != ListedFacts::kAccepted);
  if (!name.id && may_have_moved) {
    std::optional<QueueJob> moved = co_await job_moved_from(client, queue, name.place, action);
    if (moved) job = std::move(moved);
  }
  if (!job) {
    const std::vector<JobName> unknown(1, name);
    co_await refuse(Code::kNotFound, unknown_jobs_text(queue, unknown));
  }
  job->history = history_of(job->facts);
  co_return dated_by_add(std::move(*job));
}

}  // namespace kontiki::kafka_client
