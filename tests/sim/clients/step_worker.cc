#include "sim/clients/step_worker.h"

#include "base/fnv.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/take_jobs.h"
#include "model/record_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

using kafka::ErrorCode;

constexpr const char* kCallName = "parts";
// A child's value is its result, this mark, and the id of its call.
constexpr char kBeforeCallId = '@';

ErrorCode error_in_answer(const kafka::ProduceResponse& response) {
  return response.responses.at(0).partition_responses.at(0).error_code;
}

ErrorCode error_in_answer(const auto& response) {
  return response.error_code;
}

std::string value_of_job_at(Bytes batches, Offset job) {
  std::string value;
  while (const auto batch = RecordBatchView::parse(batches)) {
    batch->for_each([&](const RecordBatchView::Record& record) {
      if (batch->base_offset() + record.offset_delta == job) value = as_text(record.value.value_or(Bytes()));
      return value.empty();
    });
    batches = batches.subspan(batch->size());
  }
  return value;
}

}  // namespace

StepWorker::StepWorker(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed,
                       Pipelines& shared, bool runs_children)
    : client_(node, std::move(bootstrap), seed,
              [&shared](const std::string& what) { shared.watch.garbled("step worker", what); }),
      shared_(shared),
      runs_children_(runs_children),
      topic_(runs_children ? Pipelines::kChildren : Pipelines::kParents),
      name_(fmt::format("w{:x}", seed)) {
  client_.follow(Pipelines::kParents);
  client_.follow(Pipelines::kChildren);
}

void StepWorker::take_later() {
  const std::uint64_t pause_us_max = job_.empty() ? 400'000 : 10'000;
  job_.clear();
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(pause_us_max)),
                              [this] { take(); });
}

void StepWorker::take() {
  const auto partition =
      static_cast<std::int32_t>(runs_children_ ? client_.prng().below(Pipelines::kChildPartitions) : 0);
  Wire* wire = client_.wire_to(client_.place(topic_, partition).leader);
  if (wire == nullptr || client_.prng().chance(1, 8)) client_.refresh([] {});
  if (wire == nullptr) return take_later();
  const kafka::TakeJobsRequest request{.group_id = topic_,
                                       .topic_id = client_.topic(topic_)->id,
                                       .partitions = {partition},
                                       .member_id = fmt::format("{}-{}", name_, ++takes_)};
  taken_at_ = shared_.history.now();
  auto taken = [this, member = request.member_id](const auto& response) {
    if (!response || response->partitions.empty()) return take_later();
    const kafka::TakeJobsResponse::Partition& got = response->partitions.front();
    if (got.error_code != ErrorCode::kNone) client_.refresh([] {});
    if (got.acquired_records.empty()) return take_later();
    const auto& range = got.acquired_records.front();
    delivery_ = {got.partition_index, range.first_offset, range.delivery_count, member};
    job_ = value_of_job_at(got.records.value_or(kafka::Pieces()).whole().bytes(), Offset(range.first_offset));
    if (!got.with_steps.empty()) return read();
    steps_.clear();
    shared_.watch.judge("steps", shared_.history.read(job_, steps_, taken_at_));
    go_on();
  };
  wire->call<kafka::TakeJobsRequest>(request, 0, kAnswerTimeoutUs, std::move(taken));
}

template <class Request, class Done>
void StepWorker::ask(const std::string& topic, std::int32_t partition, Request request, Done done,
                     int tries) {
  constexpr std::int64_t kAskAgainUs = 200'000;
  constexpr std::int16_t kAskedVersion = std::is_same_v<Request, kafka::ProduceRequest> ? 9 : 0;
  if (tries == 0) return take_later();
  const auto again = [=, this] {
    client_.refresh([] {});
    client_.executor().schedule(kAskAgainUs, [=, this] { ask(topic, partition, request, done, tries - 1); });
  };
  Wire* wire = client_.wire_to(client_.place(topic, partition).leader);
  if (wire == nullptr) return again();
  wire->call<Request>(request, kAskedVersion, kAnswerTimeoutUs, [this, again, done](const auto& response) {
    if (!response || kafka::is_retriable(error_in_answer(*response))) return again();
    holds(error_in_answer(*response)) ? done(*response) : take_later();
  });
}

bool StepWorker::holds(ErrorCode error) {
  if (error != ErrorCode::kNone && error != ErrorCode::kInvalidRecordState)
    shared_.watch.judge("steps", fmt::format("the worker of {} is told {}", job_, kafka::to_string(error)));
  return error == ErrorCode::kNone;
}

kafka::SaveStepsRequest StepWorker::request_for(std::vector<Step> steps) const {
  return {topic_,
          delivery_.partition_index,
          delivery_.offset,
          delivery_.delivery_count,
          delivery_.member_id,
          std::move(steps)};
}

// An open step counts as missing.
const JobStep* StepWorker::saved(StepKind kind, std::string_view name) const {
  const auto step = std::ranges::find(steps_, key_of_step(kind, name), &JobStep::key);
  return step == steps_.end() || step->is_open() ? nullptr : &*step;
}

void StepWorker::read() {
  ask(topic_, delivery_.partition_index, request_for({}), [this](const kafka::SaveStepsResponse& response) {
    steps_ = decode_steps(response.steps.bytes()).value_or(JobSteps());
    shared_.watch.judge("steps", shared_.history.read(job_, steps_, taken_at_));
    const JobStep* sleep = saved(StepKind::kSleep, "nap");
    if (sleep != nullptr && sleep->ends_ms > client_.wall_ms())
      shared_.watch.judge("steps", fmt::format("the sleep of {} has ended early", job_));
    go_on();
  });
}

void StepWorker::go_on() {
  switch (shared_.is_finishing ? 99 : client_.prng().below(40)) {
    case 0:
      return take_later();
    case 1:
      return void(client_.executor().schedule(Pipelines::kLockMs * 1500, [this] { run_handler(); }));
    case 2:
    case 3:
      return settle(share::VerdictKind::kRelease);
    case 4:
      return settle(share::VerdictKind::kReject);
    default:
      return run_handler();
  }
}

// A job's name decides which steps it has, so that each delivery runs the same code.
void StepWorker::run_handler() {
  Prng shape(fnv1a(as_bytes(job_)));
  const bool saves = shape.chance(3, 4), sleeps = shape.chance(1, 2) && shared_.are_clocks_right;
  const bool awaits_signal = shape.chance(1, 2), has_timeout = shape.chance(1, 2) && shared_.are_clocks_right;
  const auto wait_ms = static_cast<std::int64_t>(1 + shape.below(3000));
  const std::size_t children = shape.below(5);
  if (saves && saved(StepKind::kValue, "first") == nullptr) return save("first");
  if (runs_children_) return settle(share::VerdictKind::kAccept);
  if (sleeps && saved(StepKind::kSleep, "nap") == nullptr)
    return wait({static_cast<std::int8_t>(StepKind::kSleep), "nap", {}, wait_ms});
  if (awaits_signal && saved(StepKind::kSignal, Pipelines::kSignal) == nullptr) {
    shared_.awaiting.insert(job_);
    return wait(
        {static_cast<std::int8_t>(StepKind::kSignal), Pipelines::kSignal, {}, has_timeout ? wait_ms : -1});
  }
  const JobStep* parts = saved(StepKind::kCall, kCallName);
  if (children > 0 && parts == nullptr) return call(children);
  if (parts != nullptr && decode_call_outcome(parts->value).value_or(CallOutcome()).failures() > 0)
    return settle(share::VerdictKind::kReject, kCallName);
  if (saved(StepKind::kValue, "last") == nullptr) return save("last");
  shared_.ended.insert(job_);
  settle(share::VerdictKind::kAccept);
}

// Each run of a step gives another value.
void StepWorker::save(const std::string& name) {
  const JobStep own{.name = name,
                    .value = Slice::copy_of(as_bytes(delivery_.member_id + std::string(200, '.')))};
  ask(topic_, delivery_.partition_index, request_for({{0, name, own.value}}),
      [this, own](const kafka::SaveStepsResponse& response) {
        const JobSteps stored = decode_steps(response.steps.bytes()).value_or(JobSteps());
        steps_.push_back(stored.empty() ? own : stored.front());
        shared_.watch.judge("steps", shared_.history.told(job_, steps_.back()));
        go_on();
      });
}

void StepWorker::wait(Step step) {
  kafka::SaveStepsRequest request = request_for({std::move(step)});
  request.waits = true;
  ask(topic_, delivery_.partition_index, std::move(request), [this](const auto&) { take_later(); });
}

void StepWorker::call(std::size_t count) {
  kafka::CallChildrenRequest request{
      topic_,   delivery_.partition_index, delivery_.offset, delivery_.delivery_count, delivery_.member_id,
      kCallName};
  for (std::int32_t partition = 0; partition < Pipelines::kChildPartitions; ++partition)
    request.places.push_back({Pipelines::kChildren, partition});
  // A replay may choose other partitions, as the gateway does.
  while (request.children.size() < count)
    request.children.push_back(
        {static_cast<std::int32_t>(client_.prng().below(Pipelines::kChildPartitions))});
  if (!shared_.is_finishing && shared_.are_clocks_right && client_.prng().chance(1, 6))
    request.wait_ms = 1500;
  ask(topic_, delivery_.partition_index, std::move(request),
      [this](const kafka::CallChildrenResponse& response) {
        const JobStep step = decode_steps(response.steps.bytes()).value().at(0);
        for (const auto& child : response.unfinished)
          shared_.watch.judge(
              "child jobs", shared_.history.called(job_, static_cast<std::size_t>(child.number), taken_at_));
        if (step.is_open()) return add_children(response.unfinished);
        shared_.watch.judge("child jobs", shared_.history.told(job_, step));
        std::erase_if(steps_, [&step](const JobStep& one) { return one.key() == step.key(); });
        steps_.push_back(step);
        go_on();
      });
}

// The worker may die between two partitions.
void StepWorker::add_children(std::vector<kafka::CallChildrenResponse::Child> left) {
  if (!shared_.is_finishing && client_.prng().chance(1, 12)) return take_later();
  if (left.empty()) return wait({static_cast<std::int8_t>(StepKind::kCall), kCallName});
  const std::int32_t partition = left.front().partition;
  std::vector<NewRecord> records;
  for (const auto& child : left) {
    if (child.partition != partition) continue;
    const std::string value = StepHistory::result_of_child(job_, static_cast<std::size_t>(child.number)) +
                              kBeforeCallId + decode_call_header(child.header.bytes()).value().call.text();
    records.emplace_back(0, std::nullopt, as_bytes(value)).add({kCallHeader, child.header.bytes()});
  }
  std::erase_if(left, [partition](const auto& child) { return child.partition == partition; });
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  request.topic_data = {{Pipelines::kChildren, {{partition, batch_from(records)}}}};
  ask(Pipelines::kChildren, partition, std::move(request), [this, left](const auto&) { add_children(left); });
}

// It asks once, so some locks end by time.
void StepWorker::settle(share::VerdictKind kind, const std::string& failed_call) {
  kafka::SettleJobsRequest::Verdict verdict = delivery_;
  verdict.kind = static_cast<std::int8_t>(kind);
  if (!failed_call.empty())
    verdict.failed_steps.push_back({static_cast<std::int8_t>(StepKind::kCall), std::string(failed_call)});
  if (runs_children_ && kind == share::VerdictKind::kAccept)
    verdict.result = Slice::copy_of(as_bytes(job_.substr(0, job_.find(kBeforeCallId))));
  Wire* wire = client_.wire_to(client_.place(topic_, delivery_.partition_index).leader);
  if (wire == nullptr) return take_later();
  wire->call<kafka::SettleJobsRequest>({topic_, client_.topic(topic_)->id, {verdict}}, 0, kAnswerTimeoutUs,
                                       [this](const auto&) { take_later(); });
}

}  // namespace kontiki::sim
