// A queue stores one job for each token, and one for each id if its rules say so. Any other topic has only tokens.

#include "broker/intake/checks.h"

#include <utility>

namespace kontiki::broker::intake {

UniqueRule unique_rule(const Arrival& arrival) {
  const auto& rules = arrival.queue.rules;
  UniqueRule rule{
      .now_ms = arrival.now_ms, .lost = arrival.lost, .log_start = arrival.log_start, .room = arrival.room};
  if (const auto here = arrival.cluster.partition(arrival.id)) rule.routing = here->topic->routing();
  if (!rules) return rule;
  rule.window_ms = rules->unique_ms;
  if (rules->unique_until == "finished") rule.of_ids = partition::IdRule::kUntilFinished;
  if (rules->unique_until == "started") rule.of_ids = partition::IdRule::kUntilStarted;
  return rule;
}

std::optional<Refusal> check_ids(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  if (facts.lacks_ids) return std::nullopt;
  if (arrival.origin == Origin::kMove) {
    const auto& rules = arrival.queue.rules;
    if (!rules || !redrive_takes_ids(*rules, arrival.topic, arrival.cluster.level())) return std::nullopt;
    UniqueBatch redriven =
        find_redriven_repeats(arrival.partition, batch, unique_rule(arrival), arrival.topic);
    if (!redriven.jobs.ids.empty() || !redriven.records.empty()) facts.unique = std::move(redriven);
    return std::nullopt;
  }
  auto unique = find_repeats(arrival.partition, batch, unique_rule(arrival), facts.has_call_headers);
  if (!unique) return std::move(unique.error());
  if (unique->has_ids() || !unique->children.calls.empty()) {
    if (!unique->children.calls.empty()) unique->children.group = arrival.topic;
    facts.unique = std::move(*unique);
  }
  return std::nullopt;
}

}  // namespace kontiki::broker::intake
