#include "sim/clients/pipeline_runner.h"

#include "kafka/messages/produce.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace kontiki::sim {

PipelineRunner::PipelineRunner(SimNode& node, const std::vector<env::Address>& bootstrap, std::uint64_t seed,
                               Watch& watch, bool are_clocks_right)
    : client_(node, bootstrap, seed,
              [&watch](const std::string& what) { watch.garbled("pipeline runner", what); }),
      shared_{watch, are_clocks_right} {
  client_.follow(Pipelines::kParents);
  client_.follow(Pipelines::kLetters);
  for (const bool runs_children : {false, false, true, true})
    workers_.emplace_back(node, bootstrap, client_.prng().next(), shared_, runs_children);
}

void PipelineRunner::begin() {
  for (StepWorker& worker : workers_) worker.begin();
  next();
}

std::string PipelineRunner::stranded() const {
  for (const std::string& job : acknowledged_)
    if (!shared_.ended.contains(job)) return job;
  return {};
}

void PipelineRunner::next() {
  constexpr std::uint64_t kParentsMax = 40;
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(200'000)), [this] {
    Prng& prng = client_.prng();
    const std::uint64_t choice = prng.below(10);
    if (choice == 0 && !stranded().empty()) return redrive();
    Wire* wire = client_.wire_to(client_.place(Pipelines::kParents, 0).leader);
    if (wire == nullptr || choice == 1) client_.refresh([] {});
    if (wire == nullptr) return next();
    if (choice < 3 && !shared_.is_finishing && acknowledged_.size() < kParentsMax) return add(*wire);
    // This signal may come early, late, or beside another.
    if (choice == 3 && !shared_.is_finishing && names_ > 0)
      return signal(*wire, fmt::format("p{}", names_ - prng.below(std::min<std::uint64_t>(names_, 5))));
    if (shared_.awaiting.empty() || (choice > 5 && !shared_.is_finishing)) return next();
    const auto chosen = static_cast<std::ptrdiff_t>(prng.below(shared_.awaiting.size()));
    signal(*wire, shared_.awaiting.extract(std::next(shared_.awaiting.begin(), chosen)).value());
  });
}

void PipelineRunner::add(Wire& wire) {
  const std::string name = fmt::format("p{}", ++names_);
  // An old timestamp suits every broker's clock.
  NewRecord job(0, std::nullopt, as_bytes(name));
  job.add({kDeliveryIdHeader, as_bytes(name)});
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  request.topic_data = {{Pipelines::kParents, {{0, batch_from({&job, 1})}}}};
  wire.call<kafka::ProduceRequest>(request, 9, kAnswerTimeoutUs, [this, name](const auto& response) {
    if (response && response->responses.at(0).partition_responses.at(0).error_code == kafka::ErrorCode::kNone)
      acknowledged_.insert(name);
    next();
  });
}

// A job that is dead at this moment asks for its signal again after its redrive.
void PipelineRunner::signal(Wire& wire, const std::string& job) {
  const JobStep step{.kind = StepKind::kSignal,
                     .name = Pipelines::kSignal,
                     .value = Slice::copy_of(as_bytes(std::to_string(client_.prng().below(3))))};
  const kafka::SignalJobRequest request{
      .topic = Pipelines::kParents, .id = job, .name = step.name, .value = step.value};
  wire.call<kafka::SignalJobRequest>(request, 0, kAnswerTimeoutUs, [this, job, step](const auto& response) {
    if (!response || kafka::is_retriable(response->error_code)) {
      shared_.awaiting.insert(job);
      client_.refresh([] {});
    } else if (response->error_code == kafka::ErrorCode::kNone) {
      shared_.watch.judge("steps", shared_.history.told(job, step));
    }
    next();
  });
}

void PipelineRunner::redrive() {
  Wire* wire = client_.wire_to(client_.place(Pipelines::kLetters, 0).leader);
  client_.refresh([] {});
  if (wire == nullptr) return next();
  kafka::RedriveDeadLettersRequest request;
  request.topic = Pipelines::kLetters;
  wire->call<kafka::RedriveDeadLettersRequest>(request, 0, kAnswerTimeoutUs, [this](const auto&) { next(); });
}

}  // namespace kontiki::sim
