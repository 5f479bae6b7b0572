#include "sim/clients/job_steward.h"

#include "kafka/messages/take_jobs.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::uint64_t kStewardPauseUs = 200'000;  // at most
constexpr std::int64_t kStewardRetryUs = 100'000;
constexpr ProducerId kStewardProducer{(std::int64_t{1} << 50) + 1};  // no broker hands it out
constexpr std::size_t kStewardOpenJobsMax = 24;

std::string steward_id(std::size_t job) {
  return fmt::format("j{}", job);
}

}  // namespace

JobSteward::JobSteward(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled("job steward", what); }),
      watch_(watch) {
  client_.follow(kTopic);
}

void JobSteward::expect_results() {
  expects_results_ = true;
  client_.follow(kResultsTopic);
}

template <class Request, class Answered>
void JobSteward::insist(const Request& request, Answered answered) {
  const auto again = [this, request, answered] {
    client_.refresh([] {});
    client_.executor().schedule(kStewardRetryUs, [this, request, answered] { insist(request, answered); });
  };
  Wire* wire = client_.wire_to(client_.place(request.topic, 0).leader);
  if (wire == nullptr) return again();
  if (client_.prng().chance(1, 6)) wire->call<Request>(request, 0, kAnswerTimeoutUs, [](const auto&) {});
  wire->call<Request>(request, 0, kAnswerTimeoutUs, [this, again, answered](const auto& response) {
    using enum kafka::ErrorCode;
    const kafka::ErrorCode error = response ? response->error_code : kNetworkException;
    if (error == kNone) return answered(*response);
    if (!kafka::is_retriable(error))
      watch_.judge("jobs by id", fmt::format("the steward is told {}", kafka::to_string(error)));
    again();
  });
}

// Mostly one that has not ended.
std::size_t JobSteward::some_job() {
  std::vector<std::size_t> open;
  for (std::size_t job = 0; job < jobs_.size(); ++job)
    if (!jobs_[job].has_ended) open.push_back(job);
  Prng& prng = client_.prng();
  return open.empty() || prng.chance(1, 6) ? prng.below(jobs_.size()) : open[prng.below(open.size())];
}

void JobSteward::next() {
  if (finishing_) {
    const auto open = std::ranges::find(jobs_, false, &Job::has_ended);
    is_finished_ = open == jobs_.end();
    if (!is_finished_) steer(static_cast<std::size_t>(open - jobs_.begin()), true, -1, [this] { next(); });
    return;
  }
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(kStewardPauseUs)), [this] {
    const Then go_on = [this] { next(); };
    const std::uint64_t choice = client_.prng().below(16);
    const auto open = static_cast<std::size_t>(std::ranges::count(jobs_, false, &Job::has_ended));
    if (choice < 3) return open < kStewardOpenJobsMax ? send() : take();
    if (choice < 5) return take();
    if (choice < 8) return settle();
    if (choice < 9 && !held_.empty())
      return steer(static_cast<std::size_t>(held_.back().offset), true, -1, go_on);
    if (choice < 13) return steer(some_job(), choice < 10, -1, go_on);
    choice < 15 ? show(some_job(), -1) : list();
  });
}

// ---- the producer and the worker --------------------------------------------------------------------------

void JobSteward::send() {
  Prng& prng = client_.prng();
  std::vector<NewRecord> records;
  for (std::uint64_t left = 1 + prng.below(4); left > 0; --left) {
    const std::string id = steward_id(jobs_.size() + records.size());
    const std::string key = fmt::format("k{}", prng.below(3));
    // An old timestamp suits every broker's clock.
    records.emplace_back(0, prng.chance(1, 4) ? std::nullopt : std::optional(as_bytes(key)), as_bytes(id));
    records.back().add({kDeliveryIdHeader, as_bytes(id)});
    // With a key, the first delay keeps its place and the second does not.
    const std::string_view delay_ms = prng.chance(1, 3) ? "600000" : "3600000";
    if (prng.chance(1, 2)) records.back().add({kDeliveryDelayHeader, as_bytes(delay_ms)});
    if (delay_ms != "600000") records.back().add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
  }
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  const ProducerStamp stamp{kStewardProducer, 0, static_cast<std::int32_t>(jobs_.size())};
  const Slice batch = batch_from(records, stamp);
  watch_.sent(facts_of(batch.bytes())->records);
  request.topic_data = {{kTopic, {{0, batch}}}};
  insist_on_batch(request, records.size());
}

void JobSteward::insist_on_batch(const kafka::ProduceRequest& request, std::size_t jobs) {
  const auto again = [this, request, jobs] {
    client_.refresh([] {});
    client_.executor().schedule(kStewardRetryUs, [this, request, jobs] { insist_on_batch(request, jobs); });
  };
  Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
  if (wire == nullptr) return again();
  wire->call<kafka::ProduceRequest>(request, 9, kAnswerTimeoutUs, [this, again, jobs](const auto& response) {
    if (!response) return again();
    const kafka::ProduceResponse::Partition& answer = response->responses.at(0).partition_responses.at(0);
    if (kafka::is_retriable(answer.error_code)) return again();
    if (answer.error_code != kafka::ErrorCode::kNone || answer.base_offset != std::ssize(jobs_))
      return watch_.judge("jobs by id", fmt::format("job {} is told {} and the offset {}", jobs_.size(),
                                                    kafka::to_string(answer.error_code), answer.base_offset));
    jobs_.resize(jobs_.size() + jobs);
    next();
  });
}

void JobSteward::take() {
  Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
  if (wire == nullptr) return show(some_job(), -1);
  const kafka::TakeJobsRequest request{.group_id = kTopic,
                                       .topic_id = client_.topic(kTopic)->id,
                                       .partitions = {0},
                                       .member_id = fmt::format("steward-{}", ++takes_),
                                       .max_records = 3};
  wire->call<kafka::TakeJobsRequest>(
      request, 0, kAnswerTimeoutUs, [this, member = request.member_id](const auto& response) {
        if (!response) return next();
        for (const auto& partition : response->partitions)
          for (const auto& range : partition.acquired_records)
            for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
              if (jobs_.at(static_cast<std::size_t>(offset)).has_ended)
                watch_.judge("jobs by id", fmt::format("job {} is delivered after its end", offset));
              held_.push_back(
                  {.offset = offset, .delivery_count = range.delivery_count, .member_id = member});
            }
        next();
      });
}

// It asks once, so some locks end by time.
void JobSteward::settle() {
  using enum share::VerdictKind;
  Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
  if (wire == nullptr || held_.empty()) return take();
  kafka::SettleJobsRequest::Verdict verdict = held_.front();
  const std::uint64_t choice = client_.prng().below(5);
  const share::VerdictKind kind = choice < 2 ? kAccept : choice < 4 ? kRelease : kExtend;
  if (kind != kExtend) held_.pop_front();
  verdict.kind = static_cast<std::int8_t>(kind);
  if (kind == kRelease) verdict.reason = "it has failed";
  const std::string result = fmt::format("{} by {}", verdict.offset, verdict.member_id);
  if (expects_results_ && kind == kAccept) verdict.result = Slice::copy_of(result);
  if (expects_results_ && kind == kExtend) verdict.progress = Slice::copy_of(verdict.member_id);
  const auto job = static_cast<std::size_t>(verdict.offset);
  jobs_[job].may_have_ended |= kind == kAccept;
  const kafka::SettleJobsRequest request{kTopic, client_.topic(kTopic)->id, {verdict}};
  wire->call<kafka::SettleJobsRequest>(
      request, 0, kAnswerTimeoutUs, [this, job, kind, result](const auto& response) {
        const bool counts = response && !response->results.empty() &&
                            response->results.front().error_code == kafka::ErrorCode::kNone &&
                            response->results.front().ruling <= 1;
        if (counts && kind == share::VerdictKind::kExtend && jobs_[job].has_ended)
          watch_.judge("jobs by id", fmt::format("the lock of job {} is extended after its end", job));
        if (expects_results_ && counts && kind == share::VerdictKind::kAccept && !jobs_[job].has_ended)
          results_[static_cast<std::int64_t>(job)] = result;
        jobs_[job].has_ended |= counts && kind == share::VerdictKind::kAccept;
        results_.contains(static_cast<std::int64_t>(job)) ? show(job, -1) : next();
      });
}

// ---- the operator -----------------------------------------------------------------------------------------

void JobSteward::steer(std::size_t job, bool cancels, std::int64_t cursor, const Then& then) {
  kafka::SteerJobsRequest request{.topic = kTopic,
                                  .cancels = cancels,
                                  .cursor = cursor,
                                  .token = static_cast<std::int64_t>(client_.prng().next() | 1)};
  if (cursor >= 0 || client_.prng().chance(1, 2))
    request.id = steward_id(job);
  else
    request.offsets = {static_cast<std::int64_t>(job)};
  const bool must_be_open = !jobs_[job].may_have_ended;
  jobs_[job].may_have_ended |= cancels;
  insist(request, [this, job, cancels, then, must_be_open,
                   token = request.token](const kafka::SteerJobsResponse& answer) {
    watch_.note(
        fmt::format("steward: {} job {}: {} changed", cancels ? "cancel" : "run", job, answer.changed));
    if (answer.changed > 0) told_[token] = answer.changed;
    if (answer.changed > 0 && jobs_[job].has_ended)
      watch_.judge("jobs by id", fmt::format("job {} changes after its end", job));
    if (answer.changed == 0 && answer.cursor >= 0) return steer(job, cancels, answer.cursor, then);
    if (must_be_open && (answer.found != 1 || (cancels && answer.changed != 1)))
      watch_.judge("jobs by id", fmt::format("job {} is unfinished; {} are found and {} changed", job,
                                             answer.found, answer.changed));
    jobs_[job].has_ended |= cancels;
    jobs_[job].was_run |= !cancels && answer.changed > 0;
    then();
  });
}

void JobSteward::judge(const kafka::ListJobsResponse::Job& shown) {
  const auto number = static_cast<std::size_t>(shown.offset);
  const Job& job = jobs_.at(number);
  const bool is_finished = shown.state == kafka::ListJobsRequest::kFinished;
  const auto complain = [&](std::string_view what) {
    watch_.judge("jobs by id", fmt::format("job {} is shown in state {}, {}", number, shown.state, what));
  };
  if (!shown.id || shown.id->text() != steward_id(number)) complain("with another id");
  if (is_finished ? !job.may_have_ended : job.has_ended) complain("and the steward knows otherwise");
  if (shown.progress && shown.progress->text() != shown.worker) complain("with the progress of another try");
  if (job.was_run && shown.why == kafka::ListJobsResponse::Job::kDelay)
    complain("and is delayed after it was run");
}

void JobSteward::show(std::size_t job, std::int64_t cursor) {
  const kafka::ListJobsRequest request{
      .topic = kTopic, .id = steward_id(job), .cursor = cursor, .value_bytes_max = INT32_MAX};
  insist(request, [this, job](const kafka::ListJobsResponse& answer) {
    if (answer.jobs.empty() && answer.cursor >= 0) return show(job, answer.cursor);
    if (answer.jobs.size() > 1 || (answer.jobs.empty() && !jobs_[job].may_have_ended))
      watch_.judge("jobs by id", fmt::format("{} jobs have the id of job {}", answer.jobs.size(), job));
    for (const auto& shown : answer.jobs) judge(shown);
    if (!results_.contains(static_cast<std::int64_t>(job))) return next();
    if (answer.jobs.empty() || answer.jobs.front().ended_ms < 0) return show_result(job, -1);
    judge_result(job, answer.jobs.front());
    next();
  });
}

// The queue has not shown the result, so its topic must have it.
void JobSteward::show_result(std::size_t job, std::int64_t cursor) {
  const kafka::ListJobsRequest request{
      .topic = kResultsTopic, .of_letters = true, .id = steward_id(job), .cursor = cursor};
  insist(request, [this, job](const kafka::ListJobsResponse& answer) {
    if (answer.jobs.empty() && answer.cursor >= 0) return show_result(job, answer.cursor);
    judge_result(job, answer.jobs.empty() ? kafka::ListJobsResponse::Job() : answer.jobs.front());
    next();
  });
}

void JobSteward::judge_result(std::size_t job, const kafka::ListJobsResponse::Job& shown) {
  if (!shown.result || shown.result->text() != results_.at(static_cast<std::int64_t>(job)))
    watch_.judge("results", fmt::format("the accepted job {} is shown without its result", job));
}

void JobSteward::list() {
  Prng& prng = client_.prng();
  const kafka::ListJobsRequest request{.topic = kTopic,
                                       .state = static_cast<std::int8_t>(prng.below(5)),
                                       .jobs_max = static_cast<std::int32_t>(1 + prng.below(12))};
  insist(request, [this](const kafka::ListJobsResponse& answer) {
    for (const auto& shown : answer.jobs) judge(shown);
    next();
  });
}

}  // namespace kontiki::sim
