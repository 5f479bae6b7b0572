#include "sim/clients/unique_sender.h"

#include "kafka/job_headers.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim {

UniqueSender::UniqueSender(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed,
                           Watch& watch, std::string topic, ProducerId producer)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled("unique sender", what); }),
      watch_(watch),
      topic_(std::move(topic)),
      producer_(producer) {
  client_.follow(topic_);
}

void UniqueSender::next() {
  constexpr std::uint64_t kPauseUsMax = 500'000;
  jobs_.clear();
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(kPauseUsMax)), [this] {
    if (finishing_) return;
    make_batch();
    send();
  });
}

void UniqueSender::make_batch() {
  constexpr std::int64_t kNewIdEveryUs = 200'000;
  Prng& prng = client_.prng();
  const ProducerStamp stamp =
      producer_ == kNoProducer ? ProducerStamp{} : ProducerStamp{producer_, 0, sequence_};
  const auto newest = static_cast<std::uint64_t>(client_.now_us() / kNewIdEveryUs);
  std::vector<NewRecord> records;
  for (std::uint64_t left = 1 + prng.below(4); left > 0; --left) {
    const std::string id = std::to_string(newest - prng.below(prng.chance(1, 5) ? 100 : 6));
    jobs_.push_back({id, fmt::format("{}/{}/{}", id, producer_.value, sequence_++)});
    records.emplace_back(client_.wall_ms(), std::nullopt, as_bytes(jobs_.back().value));
    records.back().add({kafka::kUniqueIdHeader, as_bytes(id)});
  }
  request_.acks = -1;
  request_.timeout_ms = kRequestTimeoutMs;
  request_.topic_data = {{topic_, {{0, batch_from(records, stamp)}}}};
}

void UniqueSender::send() {
  constexpr std::int64_t kAgainUs = 100'000;
  const auto again = [this] {
    client_.refresh([] {});
    client_.executor().schedule(kAgainUs, [this] { send(); });
  };
  Wire* wire = client_.wire_to(client_.place(topic_, 0).leader);
  if (wire == nullptr) return again();
  wire->call<kafka::ProduceRequest>(request_, 9, kAnswerTimeoutUs, [this, again](const auto& response) {
    if (!response) return again();
    const kafka::ProduceResponse::Partition& answer = response->responses.at(0).partition_responses.at(0);
    if (answer.error_code == kafka::ErrorCode::kNone) return answered(answer);
    if (!kafka::is_retriable(answer.error_code))
      watch_.judge("uniqueness", fmt::format("a sender is told {}", kafka::to_string(answer.error_code)));
    again();
  });
}

void UniqueSender::answered(const kafka::ProduceResponse::Partition& answer) {
  for (std::size_t i = 0; i < jobs_.size(); ++i) {
    jobs_[i].offset = answer.records.empty() ? answer.base_offset + static_cast<std::int64_t>(i)
                                             : answer.records.at(i).offset;
    jobs_[i].is_repeat = !answer.records.empty() && answer.records.at(i).is_repeat;
    watch_.unique.answered(jobs_[i]);
  }
  next();
}

}  // namespace kontiki::sim
