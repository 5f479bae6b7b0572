// Run: a queue whose jobs have steps, and a second queue for their children.

#include "sim/run/run.h"

namespace kontiki::sim {

bool Run::set_up_pipelines() {
  if (!plan_.has_pipelines) return true;
  constexpr std::uint64_t kPipelinesStream = 0x57e9'5c41'1d2e'0145ULL;
  Prng prng(plan_.seed ^ kPipelinesStream);
  pipelines_ = std::make_unique<PipelineRunner>(*client_nodes_.back(), bootstrap(), prng.next(), watch_,
                                                has_true_clocks());
  const auto create = [&](const char* name, std::int32_t partitions, metadata::Configs configs) {
    const Uuid id = Uuid::random(prng);
    watch_.unique.follow(id);
    if (configs.contains("queue.enable"))
      watch_.whole_logs.follow(
          id, {.name = name, .groups = {name}, .keeps_unfinished = true, .segment_bytes = 8u << 10});
    configs["retention.ms"] = "-1";
    return create_topic({.name = name, .id = id, .configs = std::move(configs), .partitions = {}}, partitions,
                        std::min<std::size_t>(plan_.nodes, 3));
  };
  const metadata::Configs of_children{{"queue.enable", "true"},
                                      {"queue.tries", "3"},
                                      {"queue.lock.ms", std::to_string(Pipelines::kLockMs)},
                                      {"queue.backoff.ms", "300"},
                                      {"queue.backoff.max.ms", "300"},
                                      {"retention.unfinished", "true"},
                                      {"retention.finished.ms", "1"}};
  metadata::Configs of_parents = of_children;
  of_parents["queue.dead.letters"] = Pipelines::kLetters;
  return create(Pipelines::kLetters, 1, {{"errors.deadletterqueue.group.enable", "true"}}) &&
         create(Pipelines::kChildren, Pipelines::kChildPartitions, of_children) &&
         create(Pipelines::kParents, 1, std::move(of_parents));
}

bool Run::has_true_clocks() const {
  return plan_.are_clocks_right() && !plan_.has(FaultKind::kClockAtStart);
}

}  // namespace kontiki::sim
