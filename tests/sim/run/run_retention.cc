// Run: topics whose retention changes. After the faults, one broker misses a deletion and then leads. Then it leads with
// a wrong clock or a wrong flag.

#include "broker/replicas/partition_host.h"
#include "sim/run/retention_load.h"
#include "sim/run/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace kontiki::sim {
namespace {

// Retention looks at a log every 16 seconds at least, and trusts a clock after two windows of 10 seconds.
constexpr std::int64_t kRetentionActsUs = 40 * kSecond;

metadata::Configs first_settings_of(const std::string& topic) {
  metadata::Configs configs{{"retention.ms", std::to_string(kLongRetentionMs)}, {"segment.ms", "3000"}};
  if (topic == RetentionLoad::kTiered)
    configs.insert({{"remote.storage.enable", "true"}, {"local.retention.ms", "1000"}});
  if (topic == RetentionLoad::kCompacted)
    configs.insert({{"cleanup.policy", "compact,delete"},
                    {"min.cleanable.dirty.ratio", "0.2"},
                    {"delete.retention.ms", "2000"}});
  return configs;
}

}  // namespace

bool Run::await(const char* checker, const std::function<std::string()>& what_is_due) {
  if (run_until([&] { return what_is_due().empty(); }, 2 * kLivenessUs)) return true;
  if (watch_.verdicts.clean()) watch_.verdicts.stuck(checker, what_is_due());
  return false;
}

bool Run::begin_retention() {
  if (!plan_.changes_retention) return true;
  Prng prng(plan_.seed ^ 0x6c6f6164ULL);
  const std::size_t replicas = std::min<std::size_t>(plan_.nodes, 3);
  for (const std::string name : RetentionLoad::kTopics) {
    const Uuid id = Uuid::random(prng);
    watch_.compacting(id);
    watch_.retained.follow(
        id, {.may_be_compacted = name == RetentionLoad::kCompacted, .witnesses = replicas == 3 ? 2U : 1U});
    if (!create_topic({.name = name, .id = id, .configs = first_settings_of(name), .partitions = {}}, 1,
                      replicas))
      return false;
  }
  retention_ = std::make_shared<RetentionLoad>(sim_, cluster_, plan_, watch_, *client_nodes_.back(),
                                               bootstrap(), prng.next());
  begin_retained_writes();
  retention_->operate_until(sim_.now_us() + plan_.safety_us);
  if (prng.chance(1, 2))
    bucket_.set_faults({.refused = 5, .lost_answers = 5, .late = 2, .late_us = 5 * kSecond});
  return true;
}

void Run::begin_retained_writes() {
  for (const char* name : RetentionLoad::kTopics) {
    const Producer::Options options{.number = 100 + static_cast<int>(producers_.size()),
                                    .topic = name,
                                    .idempotent = true,
                                    .in_flight_max = 2,
                                    .pause_us = 200'000,
                                    .value_bytes_max = 300,
                                    .compacted = true,
                                    .backdates_ms = 2 * kLongRetentionMs};
    producers_.push_back(std::make_unique<Producer>(*client_nodes_.back(), bootstrap(),
                                                    retention_->prng().next(), watch_, options));
    producers_.back()->begin();
  }
}

void Run::sample_retention() {
  if (retention_ != nullptr) retention_->sample();
}

bool Run::write_retained(std::int64_t duration_us) {
  begin_retained_writes();
  if (!run_for(duration_us)) return false;
  for (const auto& producer : producers_) producer->finish();
  return await("liveness", [this] {
    const auto busy = std::ranges::find_if_not(producers_, &Producer::finished);
    return busy == producers_.end() ? "" : (*busy)->state() + " has not finished";
  });
}

// Without a time, the topics go by the brokers' flags.
bool Run::set_retention(std::optional<std::int64_t> retention_ms) {
  return std::ranges::all_of(RetentionLoad::kTopics, [&](const std::string& name) {
    metadata::SetTopicConfigs change{.id = cluster_.metadata()->topic(name)->id, .set = {}, .remove = {}};
    if (name == RetentionLoad::kCompacted) change.set["cleanup.policy"] = "compact,delete";
    if (retention_ms) {
      change.set["retention.ms"] = std::to_string(*retention_ms);
    } else {
      change.remove.emplace_back("retention.ms");
    }
    return submit(change, "the retention of " + name);
  });
}

// The broker leads each of the topics that it has. Then they are read from their start.
bool Run::lead_and_read(std::size_t node) {
  for (const std::string name : RetentionLoad::kTopics) {
    const auto what_is_not_led = [&]() -> std::string {
      const broker::PartitionHost* host = retention_->leader_of(name);
      if (host == nullptr) return name + " has no leader";
      const LogId id = host->id();
      const auto leader = cluster_.leader(id);
      if (!leader || *leader == node || cluster_.member(node, id) == nullptr) return {};
      cluster_.node(*leader)
          .executor(cluster_.broker(*leader).node().shard_of(id))
          .post([this, leader, node, id] {
            if (multiraft::Replica* replica = cluster_.member(*leader, id))
              replica->transfer_leader(cluster_.id(node));
          });
      return fmt::format("n{} does not get to lead {}", node, name);
    };
    if (!await("retained records", what_is_not_led)) return false;
  }
  retention_->read_again();
  return await("retained records", [this] { return retention_->what_is_unread(); });
}

// The retention is lowered and put back, to empty the topics.
bool Run::delete_without(std::size_t away) {
  watch_.note(fmt::format("fault: n{} is down while the topics are emptied", away));
  Prng& prng = retention_->prng();
  std::map<std::string, Offset> ends;
  for (const char* name : RetentionLoad::kTopics)
    if (const broker::PartitionHost* host = retention_->leader_of(name))
      ends[name] = host->partition().high_watermark();
  // The broker may go with the short retention, and return with it.
  const bool knows_it = prng.chance(1, 2);
  if (knows_it && !set_retention(RetentionLoad::kShortRetentionMs)) return false;
  cluster_.power_off(away);
  if (!set_retention(RetentionLoad::kShortRetentionMs)) return false;
  const auto what_stays = [&]() -> std::string {
    for (const auto& [name, end] : ends)
      if (const broker::PartitionHost* host = retention_->leader_of(name);
          host == nullptr || host->log_start() < end)
        return fmt::format("{} keeps expired records below offset {}", name, end.value);
    return {};
  };
  if (!await("retained records", what_stays) || !set_retention(kLongRetentionMs) ||
      !write_retained(5 * kSecond))
    return false;
  faults_.restart(away);
  return settle() && lead_and_read(away);
}

bool Run::lead_with_a_mistake(std::size_t node) {
  const bool has_wrong_clock = retention_->prng().chance(1, 2);
  watch_.note(
      fmt::format("fault: n{} starts with a wrong {}", node, has_wrong_clock ? "clock" : "retention"));
  const auto restart = [&](std::int64_t step_ms, std::optional<std::int64_t> flag_ms) {
    cluster_.crash(node);
    if (has_wrong_clock) {
      cluster_.node(node).clock().jump_wall_ms(step_ms);
    } else {
      cluster_.set_default_retention_ms(node, flag_ms);
    }
    faults_.restart(node);
    return settle() && lead_and_read(node);
  };
  retention_->end_clock_faults();
  constexpr std::int64_t kStepMs = 3 * kLongRetentionMs;
  if (!has_wrong_clock && !set_retention(std::nullopt)) return false;
  return restart(kStepMs, RetentionLoad::kShortRetentionMs) && write_retained(3 * kSecond) &&
         run_for(kRetentionActsUs) && set_retention(kLongRetentionMs) && restart(-kStepMs, std::nullopt);
}

// The later phases expect logs that stand still.
bool Run::end_retention() {
  if (retention_ == nullptr) return true;
  bucket_.set_faults({});
  if (!set_retention(kLongRetentionMs) || !write_retained(2 * kSecond) || !settle()) return false;
  retention_->read_again();
  return await("retained records", [this] { return retention_->what_is_unread(); }) && settle();
}

bool Run::make_retention_mistakes() {
  if (retention_ == nullptr || plan_.nodes < 3) return true;
  const metadata::Replicas replicas =
      cluster_.metadata()->topic(RetentionLoad::kPlain)->partitions[0].replicas;
  const auto node = cluster_.node_of(replicas.at(retention_->prng().below(replicas.size())));
  CHECK(node.has_value());
  return delete_without(*node) && lead_with_a_mistake(*node) && settle() && audit();
}

}  // namespace kontiki::sim
