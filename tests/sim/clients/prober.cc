#include "sim/clients/prober.h"

#include "kafka/messages/produce.h"
#include "model/record_headers.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kProberPauseUs = 500'000;
constexpr std::int64_t kProberAgainUs = 200'000;

}  // namespace

Prober::Prober(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
               Options options, Acknowledged acknowledged)
    : client_(node, std::move(bootstrap), seed,
              [&watch](const std::string& what) { watch.garbled("prober", what); }),
      watch_(watch),
      options_(std::move(options)),
      acknowledged_(std::move(acknowledged)),
      next_bytes_(options_.targets.size(), options_.value_bytes),
      timers_(options_.targets.size(), env::TimerId::kNone) {
  for (std::size_t target = 0; target < options_.targets.size(); ++target) {
    client_.follow(options_.targets[target].topic);
    send_in(target, 0);
  }
}

void Prober::stop() {
  is_stopped_ = true;
  for (const env::TimerId timer : timers_) client_.executor().cancel(timer);
}

void Prober::send_in(std::size_t target, std::int64_t delay_us) {
  timers_[target] = client_.executor().schedule(delay_us, [this, target] { send(target); });
}

void Prober::send(std::size_t target) {
  const Target& to = options_.targets[target];
  const auto again = [this, target] {
    client_.refresh([] {});
    send_in(target, kProberAgainUs);
  };
  Wire* wire = client_.wire_to(client_.place(to.topic, to.partition).leader, static_cast<int>(target) + 1);
  if (wire == nullptr) return again();
  const std::string value(next_bytes_[target], 'p');
  std::vector<NewRecord> records;
  records.emplace_back(client_.wall_ms(), std::nullopt, as_bytes(value));
  const Slice batch = batch_from(records);
  watch_.sent(facts_of(batch.bytes()).value().records);
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(options_.timeout_us / 1000);
  request.topic_data = {{to.topic, {{to.partition, batch}}}};
  const auto answered = [this, target, &to, again, bytes = value.size()](const auto& response) {
    if (is_stopped_) return;
    if (!response ||
        response->responses.at(0).partition_responses.at(0).error_code != kafka::ErrorCode::kNone)
      return again();
    if (bytes == next_bytes_[target]) next_bytes_[target] = options_.value_bytes;
    acknowledged_(fmt::format("{}-{}", to.topic, to.partition));
    send_in(target, kProberPauseUs);
  };
  wire->call<kafka::ProduceRequest>(request, 9, options_.timeout_us, answered);
}

}  // namespace kontiki::sim
