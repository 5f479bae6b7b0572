#include "sim/clients/job_adder.h"

#include "kafka/job_headers.h"
#include "kafka/messages/take_jobs.h"
#include "share/verdict.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim {

JobAdder::JobAdder(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
                   bool frees_at_start)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled("job adder", what); }),
      watch_(watch),
      added_{frees_at_start, {}} {
  client_.follow(kTopic);
}

void JobAdder::next() {
  const std::uint64_t pause_us_max = finishing_ && !held_.empty() ? 10'000 : 300'000;
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(pause_us_max)), [this] {
    const std::uint64_t choice = client_.prng().below(8);
    if (!finishing_ && choice < 3) {
      if (choice < 2 || jobs_.empty()) choose_jobs();
      return add();
    }
    Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
    if (wire == nullptr || choice == 3) client_.refresh([] {});
    if (wire == nullptr) return next();
    held_.empty() ? take(*wire) : settle(*wire);
  });
}

void JobAdder::choose_jobs() {
  Prng& prng = client_.prng();
  chosen_us_ = client_.now_us();
  jobs_.clear();
  for (std::uint64_t left = 1 + prng.below(3); left > 0; --left)
    jobs_.push_back(
        {prng.chance(1, 6) ? "" : fmt::format("u{}", prng.below(4)), fmt::format("t{}", ++names_)});
}

void JobAdder::add() {
  constexpr std::int64_t kAgainUs = 100'000;
  is_adding_ = true;
  const auto again = [this] {
    client_.refresh([] {});
    client_.executor().schedule(kAgainUs, [this] { add(); });
  };
  Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
  if (wire == nullptr) return again();
  std::vector<NewRecord> records;
  for (const AddedJobs::Answer& job : jobs_) {
    records.emplace_back(0, std::nullopt,
                         as_bytes(job.token));  // an old timestamp suits every broker's clock
    records.back().add({kafka::kAddTokenHeader, as_bytes(job.token)});
    if (!job.id.empty()) records.back().add({kafka::kUniqueIdHeader, as_bytes(job.id)});
  }
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  request.topic_data = {{kTopic, {{0, batch_from(records)}}}};
  if (client_.prng().chance(1, 6))
    wire->call<kafka::ProduceRequest>(request, 9, kAnswerTimeoutUs, [](const auto&) {});
  wire->call<kafka::ProduceRequest>(request, 9, kAnswerTimeoutUs, [this, again](const auto& response) {
    if (!response) return again();
    const kafka::ProduceResponse::Partition& answer = response->responses.at(0).partition_responses.at(0);
    if (answer.error_code == kafka::ErrorCode::kNone) return answered(answer);
    if (!kafka::is_retriable(answer.error_code))
      watch_.judge("uniqueness", fmt::format("the adder is told {}", kafka::to_string(answer.error_code)));
    again();
  });
}

void JobAdder::answered(const kafka::ProduceResponse::Partition& answer) {
  constexpr std::int64_t kLateUs = 100'000'000;
  const bool is_late = client_.now_us() - chosen_us_ > kLateUs;
  if (is_late)
    for (AddedJobs::Answer& earlier : added_.answers)
      for (const AddedJobs::Answer& job : jobs_) earlier.is_late |= earlier.token == job.token;
  for (std::size_t i = 0; i < jobs_.size(); ++i) {
    AddedJobs::Answer& job = added_.answers.emplace_back(jobs_[i]);
    job.offset = answer.records.empty() ? answer.base_offset + static_cast<std::int64_t>(i)
                                        : answer.records.at(i).offset;
    job.is_repeat = !answer.records.empty() && answer.records.at(i).is_repeat;
    job.is_late = is_late;
    if (job.is_repeat && freed_.contains(job.offset))
      watch_.judge("uniqueness", fmt::format("the job {} is dropped, but offset {} has freed its id",
                                             job.token, job.offset));
  }
  is_adding_ = false;
  next();
}

void JobAdder::take(Wire& wire) {
  kafka::TakeJobsRequest request;
  request.group_id = kTopic;
  request.topic_id = client_.topic(kTopic)->id;
  request.partitions = {0};
  request.member_id = fmt::format("adder-{}", ++names_);
  request.max_records = finishing_ ? 20 : 3;
  wire.call<kafka::TakeJobsRequest>(
      request, 0, kAnswerTimeoutUs, [this, member = request.member_id](const auto& response) {
        if (!response) return next();
        for (const auto& taken : response->partitions)
          for (const auto& range : taken.acquired_records)
            for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
              if (added_.frees_at_start) freed_.insert(offset);
              held_.push_back(
                  {.offset = offset, .delivery_count = range.delivery_count, .member_id = member});
            }
        next();
      });
}

// It asks once, so some locks end by time.
void JobAdder::settle(Wire& wire) {
  using enum share::VerdictKind;
  kafka::SettleJobsRequest::Verdict verdict = held_.front();
  held_.pop_front();
  const std::uint64_t choice = finishing_ ? 0 : client_.prng().below(5);
  const share::VerdictKind kind = choice < 3 ? kAccept : choice < 4 ? kReject : kRelease;
  verdict.kind = static_cast<std::int8_t>(kind);
  const kafka::SettleJobsRequest request{kTopic, client_.topic(kTopic)->id, {verdict}};
  const bool ends = kind != kRelease;
  wire.call<kafka::SettleJobsRequest>(
      request, 0, kAnswerTimeoutUs, [this, offset = verdict.offset, ends](const auto& response) {
        const bool counts = response && !response->results.empty() &&
                            response->results.front().error_code == kafka::ErrorCode::kNone &&
                            response->results.front().ruling <= 0;
        if (counts && ends) freed_.insert(offset);
        next();
      });
}

}  // namespace kontiki::sim
