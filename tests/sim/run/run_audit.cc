// Run: reads the logs of all replicas after the faults, and gives them to the checkers.

#include "broker/replicas/partition_host.h"
#include "sim/run/run.h"

#include <fmt/format.h>

namespace kontiki::sim {

bool Run::audit(const Observer::Partition& group) {
  const TopicPlan* plan = topic_plan(group.key.topic);
  for (const std::size_t i : group.replicas) {
    if (cluster_.coordinator(i, group.id) != nullptr) continue;  // holds no messages
    Observer::Log log;
    watch_.judge("log agreement", observer_.read_log(i, group, log));
    if (watch_.retained.follows(group.key.topic)) {
      if (const std::string what = watch_.retained.check_log(group.key, log.start, log.payloads);
          !what.empty())
        watch_.judge("retained records", fmt::format("on n{}: {}", i, what));
      continue;
    }
    if (watch_.compacts(group.key.topic)) {
      watch_.judge("newest by key", watch_.newest.check(group.key, log.payloads));
      if (log.start > Offset(0))
        watch_.judge("newest by key", fmt::format("{} begins at {} on n{}", group.name, log.start.value, i));
      continue;
    }
    if (broker::PartitionHost* host = cluster_.host(i, group.id))
      watch_.judge("deletions", watch_.deletions.check(group.key, audits_, log.start, host->deleted_below()));
    const bool may_forget = plan != nullptr ? plan->forgets()
                                            : group.name.starts_with(kDelayTopic) ||
                                                  watch_.whole_logs.topic(group.key.topic) != nullptr;
    std::string what = watch_.acks.check(group.key, may_forget ? log.whole_from : log.start, log.end,
                                         log.batches, may_forget);
    if (!what.empty()) watch_.judge("acknowledged", fmt::format("on n{}: {}", i, what));
    if (plan != nullptr && !may_forget)
      watch_.judge("transactions", watch_.transactions.read(group.key, log.payloads));
  }
  if (const auto* seen = watch_.ledger.find(group.key);
      seen != nullptr && !watch_.unique.follows(group.key.topic))
    watch_.judge("exactly once", watch_.once.check(group.key, *seen, true));
  return watch_.verdicts.clean();
}

bool Run::audit_metadata() {
  for (std::size_t i = 0; i < cluster_.size(); ++i)
    for (std::size_t s = 0; s < cluster_.broker(i).shard_count(); ++s) {
      std::map<std::string, Uuid> topics;
      for (const auto& [name, topic] : cluster_.broker(i).shard(s).cluster().topics())
        topics[name] = topic.id;
      watch_.judge("metadata history", watch_.topics.check(topics, fmt::format("n{} shard {}", i, s)));
    }
  return watch_.verdicts.clean();
}

bool Run::audit() {
  observer_.sample_cores();
  if (++audits_ == 1 && plan_.has_damage() && !await_scrubs()) return false;
  watch_.transactions.forget_logs();
  for (const Observer::Partition& group : observer_.groups())
    if (!audit(group)) return false;
  watch_.judge("transactions", watch_.transactions.check());
  watch_.judge("retained records", watch_.retained.check_fetched());
  audit_schedules();
  audit_schemas();
  if (plan_.moves) audit_moves();
  audit_queues();
  for (std::size_t i = 0; i < cluster_.size(); ++i) watch_.judge("replay", observer_.replay(i));
  return audit_metadata();
}

bool Run::fall_and_rise() {
  faults_.lose_power_everywhere();
  if (!run_for(kSecond)) return false;
  for (const auto& member : members_) member->finish();
  if (run_until([this] { return what_is_missing().empty(); }, kLivenessUs)) return audit();
  if (watch_.verdicts.clean())
    watch_.verdicts.stuck("liveness", "after the last loss of power: " + what_is_missing());
  return false;
}

Summary Run::summary() const {
  std::uint64_t loads = 0;
  for (std::size_t i = 0; i < plan_.nodes; ++i)
    loads += const_cast<BrokerCluster&>(cluster_).node(i).disk().counters().loads;
  const Scheduler& scheduler = const_cast<Simulation&>(sim_).scheduler();
  return {.virtual_us = scheduler.now_us(),
          .events = scheduler.events_run(),
          .trace = scheduler.trace(),
          .acknowledged = watch_.acks.records(),
          .consumed = watch_.records_consumed(),
          .from_followers = watch_.records_from_followers(),
          .batches = watch_.ledger.batches(),
          .topic_changes = watch_.topics.changes(),
          .commits = watch_.groups.commits(),
          .deletions = watch_.deletions.count(),
          .transactions = watch_.transactions.count(),
          .shared = watch_.shares.deliveries(),
          .queue_cuts = watch_.whole_logs.cuts(),
          .dead_letters = watch_.moved.dead_letters(),
          .delayed = watch_.moved.delays(),
          .cancelled = watch_.moved.cancellations(),
          .redriven = watch_.moved.redriven(),
          .parents = pipelines_ ? pipelines_->ended() : 0,
          .compacted = watch_.newest.gone(),
          .loads = loads,
          .exits = faults_.exits(),
          .faults = faults_.counts(),
          .exemptions = watch_.exemptions.text()};
}

}  // namespace kontiki::sim
