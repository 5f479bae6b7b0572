#include "broker/cluster/placement/healer.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/health/few_replicas.h"
#include "broker/cluster/health/status_board.h"
#include "broker/cluster/links/silences.h"
#include "metadata/placement/healing.h"
#include "metadata/replay_levels.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kHealingCommandTimeoutUs = 5'000'000;
constexpr std::int64_t kHealingTurnUs = 200'000;  // while moves are planned or run

metadata::BrokerFacts facts_of_broker(ClusterNode& broker, NodeId id) {
  using Life = metadata::BrokerFacts::Life;
  const StatusReport* report = broker.status_board().fresh_report(id);
  if (!broker.status_board().is_heard(id)) {
    const bool is_lost = broker.silences().is_lost(id) || broker.shard(0).cluster().is_gone(id);
    return {.life = is_lost ? Life::kLost : Life::kSilent};
  }
  if (report == nullptr || !broker.silences().runs(id)) return {.life = Life::kHeard};
  const BrokerStatus& status = report->status;
  metadata::BrokerFacts facts{.life = Life::kRuns, .running_ms = status.running_ms};
  if (status.disk_bytes > 0)
    facts.free_bytes =
        static_cast<std::int64_t>(status.free_bytes) - static_cast<std::int64_t>(status.floor_bytes);
  if (status.room != multiraft::DiskRoom::kEnough)
    facts.free_bytes = std::min<std::int64_t>(facts.free_bytes.value_or(0), 0);
  return facts;
}

Finding finding_of(const metadata::StuckHealing& stuck) {
  using metadata::Obstacle;
  Finding finding{.kind = FindingKind::kStuckHealing, .broker = stuck.broker, .log = stuck.first};
  const std::int32_t id = stuck.broker.value;
  std::string why = fmt::format("the new replica on broker {} receives nothing", id);
  finding.advice =
      fmt::format("Healing keeps trying. See the logs of broker {} and of the partition's leader.", id);
  if (stuck.obstacle == Obstacle::kNoMajority) {
    why = fmt::format("the replica on broker {} cannot be replaced without a majority of the replicas", id);
    finding.advice = "Start the brokers that are down. If their data is lost, see `kontiki recover --help`.";
  } else if (stuck.obstacle == Obstacle::kNoBroker) {
    why = fmt::format("no other broker can take the replica of broker {}", id);
    finding.advice = fmt::format("Start broker {} or a new broker. Healing then goes on by itself.", id);
  } else if (stuck.obstacle == Obstacle::kNoRoom) {
    why = fmt::format("no broker has room for the replica of broker {}", id);
    finding.advice = "Add a broker, enlarge a disk, or delete messages. Healing then goes on by itself.";
  }
  finding.text = "healing is stuck, because " + why;
  if (stuck.count > 1)
    finding.text += fmt::format(" ({} partitions{})", stuck.count, stuck.obstacle ? " of this topic" : "");
  return finding;
}

}  // namespace

Healer::Healer(ClusterNode& broker) : broker_(broker) {}

Healer::~Healer() = default;

template <class Task>
auto Healer::in_this_lead(Task task) {
  return [this, lead = lead_, task = std::move(task)](auto&&... results) mutable {
    if (lead != lead_ || broker_.shard(0).is_stopped()) return;
    if (!broker_.silences().is_counting()) return end_lead();
    task(results...);
  };
}

metadata::ClusterFacts Healer::facts() const {
  ShardContext& shard = broker_.shard(0);
  const Balance balance = shard.options().balance;
  metadata::ClusterFacts facts{.now_ms = broker_.clock().monotonic_us() / 1000,
                               .heal_after_ms = shard.options().heal_after_ms,
                               .balances = balance == Balance::kTrue ||
                                           (balance == Balance::kAuto && shard.cluster().knows_all_pins()),
                               .growth = growth_rule_of(shard.options())};
  for (const auto& [id, node] : shard.cluster().nodes()) facts.brokers[id] = facts_of_broker(broker_, id);
  facts.has_leader = [&shard, &board = broker_.status_board()](LogId log_id) {
    const multiraft::Leadership* known = shard.leaders().find(log_id);
    return known != nullptr && known->leader != kNoNode && board.is_heard(known->leader);
  };
  return facts;
}

void Healer::look() {
  const ShardContext& shard = broker_.shard(0);
  if (!broker_.silences().is_counting() || shard.cluster().level() < metadata::kLevelOfHealing)
    return end_lead();
  log_lost_brokers();
  mark_gone_brokers();
  if (shard.options().heal_after_ms == 0) return end_lead();
  if (healing_ == nullptr) healing_ = std::make_unique<metadata::Healing>();
  advance();
}

void Healer::end_lead() {
  if (healing_ == nullptr) return;
  ++lead_;
  round_.reset();
  healing_.reset();
  will_advance_ = false;
  broker_.shard(0).findings().replace(FindingKind::kStuckHealing, {});
}

// ---- brokers --------------------------------------------------------------------------------------------

void Healer::log_lost_brokers() {
  const ShardContext& shard = broker_.shard(0);
  std::erase_if(logged_lost_, [&](NodeId id) { return !broker_.silences().is_lost(id); });
  for (const auto& [id, node] : shard.cluster().nodes())
    if (broker_.silences().is_lost(id) && !shard.cluster().is_gone(id) && logged_lost_.insert(id).second)
      log(LogLevel::kWarning,
          "Broker {} has been silent for {} s (--heal-after). Other brokers now take its replicas.", id.value,
          shard.options().heal_after_ms / 1000);
}

void Healer::mark_gone_brokers() {
  ShardContext& shard = broker_.shard(0);
  for (const auto& [id, node] : shard.cluster().nodes()) {
    const bool is_gone = !broker_.status_board().is_heard(id) && broker_.silences().is_gone(id);
    if (is_gone == shard.cluster().is_gone(id) || !marking_.insert(id).second) continue;
    if (is_gone)
      log(LogLevel::kInfo, "Broker {} is gone: it is silent, and holds no replica and no vote.", id.value);
    else
      log(LogLevel::kInfo, "Broker {} was gone, and is back.", id.value);
    // After a failure the next look tries again.
    shard.submit(metadata::MarkBroker{id, metadata::MarkBroker::Mark::kGone, is_gone},
                 kHealingCommandTimeoutUs,
                 [this, marked = id](const SubmitResult&) { marking_.erase(marked); });
  }
}

// ---- plans ----------------------------------------------------------------------------------------------

void Healer::advance() {
  if (round_ != nullptr) return;
  round_ = healing_->begin_round(broker_.shard(0).cluster(), facts());
  if (round_ != nullptr) return read_round();
  decide();
}

void Healer::read_round() {
  ShardContext& shard = broker_.shard(0);
  if (round_->read(shard.cluster(), facts())) return ask_sizes();
  shard.executor().post(in_this_lead([this] { read_round(); }));
}

void Healer::ask_sizes() {
  ShardContext& shard = broker_.shard(0);
  const auto answered = [this] {
    if (--open_sizes_ > 0) return;
    healing_->sized(*round_);
    broker_.shard(0).executor().post(in_this_lead([this] { plan_round(); }));
  };
  auto questions = round_->take_questions();
  open_sizes_ = questions.size() + 1;
  for (auto& [id, logs] : questions)
    ask_replica_sizes(shard, id, std::move(logs),
                      in_this_lead([this, asked = id, answered](const auto& sizes) {
                        round_->set_sizes(asked, sizes);
                        answered();
                      }));
  in_this_lead(answered)();
}

void Healer::plan_round() {
  ShardContext& shard = broker_.shard(0);
  if (!round_->plan(shard.cluster())) return shard.executor().post(in_this_lead([this] { plan_round(); }));
  healing_->finish(*round_, shard.cluster(), facts());
  round_.reset();
  decide();
}

void Healer::decide() {
  ShardContext& shard = broker_.shard(0);
  report_stuck();
  for (metadata::Healing::Decision& decision : healing_->decide(shard.cluster(), facts())) {
    log(LogLevel::kInfo, "{}", decision.text);
    const metadata::Mover mover = decision.command.mover;
    ++(decision.is_withdrawal                 ? counted_.withdrawn
       : mover == metadata::Mover::kBalancing ? counted_.balancing_moves
                                              : counted_.healing_moves);
    shard.submit(std::move(decision.command), kHealingCommandTimeoutUs,
                 in_this_lead([this, log_id = decision.log_id](const SubmitResult& result) {
                   healing_->answered(log_id);
                   const auto ref = broker_.shard(0).cluster().partition(log_id);
                   if (!ref || (result && result->error == metadata::Error::kNone)) return;
                   log(LogLevel::kInfo, "The decision about partition {}-{} will be made anew: {}.",
                       ref->topic->name, ref->partition,
                       result ? metadata::to_string(result->error) : "no majority has confirmed it");
                 }));
    if (healing_ == nullptr) return;  // the answer came at once, and the lead has ended
  }
  if (!healing_->is_busy() || std::exchange(will_advance_, true)) return;
  shard.deadlines().after(kHealingTurnUs, in_this_lead([this] {
                            will_advance_ = false;
                            advance();
                          }));
}

void Healer::report_stuck() {
  std::vector<Finding> findings;
  for (const metadata::StuckHealing& stuck : healing_->stuck()) findings.push_back(finding_of(stuck));
  broker_.shard(0).findings().replace(FindingKind::kStuckHealing, std::move(findings));
}

HealingMetrics Healer::metrics() const {
  HealingMetrics metrics = counted_;
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  for (const auto& [id, node] : cluster.nodes()) metrics.gone_brokers += cluster.is_gone(id) ? 1 : 0;
  if (healing_ == nullptr) return metrics;
  metrics.pending_replicas = healing_->lost_replicas();
  metrics.stuck_partitions = healing_->stuck_partitions();
  metrics.running_moves = healing_->running_moves();
  return metrics;
}

}  // namespace kontiki::broker
