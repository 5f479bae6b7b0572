// Run: a queue with batches. It may be ordered or fair, have priorities, and keep results.

#include "sim/run/run.h"

#include <array>

namespace kontiki::sim {

bool Run::set_up_flows() {
  constexpr std::uint64_t kFlowsStream = 0xf10e'5ba7'c4e5'0116ULL;
  Prng prng(plan_.seed ^ kFlowsStream);
  if (prng.chance(1, 2)) return true;
  const Uuid id = Uuid::random(prng);
  watch_.unique.follow(id);
  watch_.whole_logs.follow(id, {.name = FlowRunner::kTopic,
                                .groups = {FlowRunner::kTopic},
                                .keeps_unfinished = true,
                                .segment_bytes = 8u << 10});
  flow_runner_ = std::make_unique<FlowRunner>(*client_nodes_.back(), bootstrap(), prng.next(), watch_);
  const auto create = [&](const char* name, const Uuid& its_id, metadata::Configs configs) {
    configs["retention.ms"] = "-1";
    return create_topic({.name = name, .id = its_id, .configs = std::move(configs), .partitions = {}}, 1,
                        std::min<std::size_t>(plan_.nodes, 3));
  };
  metadata::Configs configs{{"queue.enable", "true"},
                            {"queue.batches", "true"},
                            {"queue.tries", "3"},
                            {"queue.lock.ms", "2000"},
                            {"queue.backoff.ms", "1500"},
                            {"queue.backoff.max.ms", "1500"},
                            {"retention.unfinished", "true"},
                            {"retention.finished.ms", "1"},
                            {"queue.dead.letters", FlowRunner::kLettersTopic}};
  constexpr std::array kOrders{"queue.ordered", "queue.fair", "queue.priorities"};
  if (const std::uint64_t order = prng.below(kOrders.size() + 1); order < kOrders.size())
    configs[kOrders.at(order)] = "true";
  if (prng.chance(1, 2)) {
    configs["queue.results.ms"] = "315360000000";
    if (!create(FlowRunner::kResultsTopic, Uuid::random(prng), {{"queue.takes.results", "true"}}))
      return false;
  }
  return create(FlowRunner::kLettersTopic, Uuid::random(prng),
                {{"errors.deadletterqueue.group.enable", "true"}}) &&
         create(FlowRunner::kTopic, id, std::move(configs));
}

}  // namespace kontiki::sim
