#include "sim/clients/flow_runner.h"

#include "kafka/job_headers.h"
#include "kafka/messages/job_batches.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/steer_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "model/job_batch_headers.h"
#include "model/time_headers.h"
#include "share/verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::uint64_t kFlowsMax = 25;

}  // namespace

FlowRunner::FlowRunner(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled("flow runner", what); }),
      watch_(watch) {
  client_.follow(kTopic);
  client_.follow(kLettersTopic);
}

void FlowRunner::next() {
  const std::uint64_t pause_us_max = held_.empty() ? 200'000 : 40'000;
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(pause_us_max)), [this] {
    const std::uint64_t choice = finishing_ ? 4 + client_.prng().below(20) : client_.prng().below(24);
    if (choice < 2 && flows_ < kFlowsMax) {
      choose_flow();
      return add();
    }
    if (choice == 2) return redrive();
    Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
    if (wire == nullptr || choice % 8 == 4) client_.refresh([] {});
    if (wire == nullptr) return next();
    if (choice == 3) return cancel(*wire);
    if (choice >= 21 && flows_ > 0) return list_results(*wire);
    held_.empty() ? take(*wire) : settle(*wire);
  });
}

// A late member may find its batch ended, and a late follower may find it empty.
void FlowRunner::choose_flow() {
  Prng& prng = client_.prng();
  if (flows_ > 0 && prng.chance(1, 3)) {
    const std::string late = fmt::format("{}/{}", flows_, prng.below(4));
    return prng.chance(2, 3) ? choose_job(late, "", "") : choose_job("", late, "accepted");
  }
  ++flows_;
  std::string before;
  for (std::uint64_t step = 0, steps = 1 + prng.below(3); step < steps; ++step) {
    const std::string batch = fmt::format("{}/{}", flows_, step);
    for (std::uint64_t left = 1 + prng.below(5); left > 0; --left)
      choose_job(batch, before, step > 0 && prng.chance(1, 5) ? "ended" : "");
    before = batch;
  }
  choose_job("", before, "failed");
}

void FlowRunner::choose_job(const std::string& batch, const std::string& after, std::string_view when) {
  const std::string name = fmt::format("j{}", ++names_), key = fmt::format("k{}", client_.prng().below(4));
  // An old timestamp suits every broker's clock.
  NewRecord& job =
      jobs_.emplace_back(0, key == "k0" ? std::nullopt : std::optional(as_bytes(key)), as_bytes(name));
  job.add({kafka::kAddTokenHeader, as_bytes(name)});
  if (!batch.empty()) job.add({kBatchHeader, as_bytes(batch)});
  if (!after.empty()) job.add({kAfterHeader, as_bytes(after)});
  if (!after.empty()) job.add({kMayBeEmptyHeader, as_bytes("true")});
  if (!after.empty()) job.add({kKeepsPlaceHeader, as_bytes("false")});
  if (!when.empty()) job.add({kWhenHeader, as_bytes(when)});
}

void FlowRunner::add() {
  constexpr std::int64_t kAgainUs = 100'000;
  const auto again = [this] {
    client_.refresh([] {});
    client_.executor().schedule(kAgainUs, [this] { add(); });
  };
  Wire* wire = client_.wire_to(client_.place(kTopic, 0).leader);
  if (wire == nullptr) return again();
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  request.topic_data = {{kTopic, {{0, batch_from(jobs_)}}}};
  wire->call<kafka::ProduceRequest>(request, 9, kAnswerTimeoutUs, [this, again](const auto& response) {
    if (!response) return again();
    const kafka::ProduceResponse::Partition& answer = response->responses.at(0).partition_responses.at(0);
    if (answer.error_code != kafka::ErrorCode::kNone) {
      if (!kafka::is_retriable(answer.error_code))
        watch_.judge("flows", fmt::format("the runner is told {}", kafka::to_string(answer.error_code)));
      return again();
    }
    newest_offset_ = std::max(newest_offset_, answer.base_offset + std::ssize(jobs_) - 1);
    jobs_.clear();
    next();
  });
}

void FlowRunner::take(Wire& wire) {
  kafka::TakeJobsRequest request;
  request.group_id = kTopic;
  request.topic_id = client_.topic(kTopic)->id;
  request.partitions = {0};
  request.member_id = fmt::format("runner-{}", ++names_);
  request.max_records = finishing_ ? 20 : 4;
  wire.call<kafka::TakeJobsRequest>(
      request, 0, kAnswerTimeoutUs, [this, member = request.member_id](const auto& response) {
        if (!response) return next();
        for (const auto& taken : response->partitions)
          for (const auto& range : taken.acquired_records)
            for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset)
              held_.push_back(
                  {.offset = offset, .delivery_count = range.delivery_count, .member_id = member});
        next();
      });
}

// It asks once, so some locks end by time.
void FlowRunner::settle(Wire& wire) {
  using enum share::VerdictKind;
  kafka::SettleJobsRequest::Verdict verdict = held_.front();
  held_.pop_front();
  const std::uint64_t choice = finishing_ ? 0 : client_.prng().below(12);
  const share::VerdictKind kind = choice < 9     ? kAccept
                                  : choice == 9  ? kReject
                                  : choice == 10 ? kRelease
                                                 : kGiveBack;
  verdict.kind = static_cast<std::int8_t>(kind);
  if (kind == kAccept) accepted_.insert(verdict.offset);
  wire.call<kafka::SettleJobsRequest>({kTopic, client_.topic(kTopic)->id, {verdict}}, 0, kAnswerTimeoutUs,
                                      [this](const auto&) { next(); });
}

void FlowRunner::cancel(Wire& wire) {
  const std::int64_t recent = newest_offset_ - static_cast<std::int64_t>(client_.prng().below(20));
  const kafka::SteerJobsRequest request{
      .topic = kTopic,
      .cancels = true,
      .offsets = {held_.empty() ? std::max<std::int64_t>(recent, 0) : held_.back().offset}};
  wire.call<kafka::SteerJobsRequest>(request, 0, kAnswerTimeoutUs, [this](const auto&) { next(); });
}

void FlowRunner::list_results(Wire& wire) {
  const std::uint64_t flow = 1 + client_.prng().below(flows_);
  const kafka::DescribeBatchesRequest request{.topic = kTopic,
                                              .name = fmt::format("{}/{}", flow, client_.prng().below(2)),
                                              .lists_accepted = true,
                                              .count_max = kafka::DescribeBatchesRequest::kCountMax,
                                              .by_first_add = true};
  wire.call<kafka::DescribeBatchesRequest>(request, 0, kAnswerTimeoutUs, [this](const auto& response) {
    if (response && !response->batches.empty())
      lists_.push_back(
          {response->batches.front().name, response->batches.front().accepted, response->accepted});
    next();
  });
}

void FlowRunner::redrive() {
  Wire* wire = client_.wire_to(client_.place(kLettersTopic, 0).leader);
  if (wire == nullptr) return next();
  kafka::RedriveDeadLettersRequest request;
  request.topic = kLettersTopic;
  if (client_.prng().chance(1, 2)) request.count_max = 2;
  wire->call<kafka::RedriveDeadLettersRequest>(request, 0, kAnswerTimeoutUs, [this](const auto&) { next(); });
}

}  // namespace kontiki::sim
