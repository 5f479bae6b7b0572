#include "broker/cluster/health/health.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/health/affected_partitions.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/cluster/health/few_replicas.h"
#include "broker/cluster/health/joint_advice.h"
#include "broker/cluster/health/status_board.h"
#include "broker/cluster/health/unfinished_restores.h"
#include "broker/cluster/health/zone_risks.h"
#include "metadata/names.h"
#include "metadata/recovery.h"
#include "multiraft/loss_effects.h"
#include "multiraft/repair/recover_all_advice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

// The statuses that have come since a refresh began. Older ones may tell of links that have broken since.
using CurrentStatuses = std::map<NodeId, const BrokerStatus*>;

CurrentStatuses statuses_since(const StatusBoard& board, std::int64_t since_us) {
  CurrentStatuses current;
  for (const auto& [id, report] : board.reports())
    if (report.received_us >= since_us) current[id] = &report.status;
  return current;
}

std::int64_t brokers_that_find(const CurrentStatuses& current, FindingKind kind, NodeId about) {
  return std::ranges::count_if(current, [&](const auto& one) {
    return std::ranges::any_of(one.second->findings, [&](const ReportedFinding& finding) {
      return finding.broker == about && finding.kind == name_of(kind);
    });
  });
}

bool is_among(std::span<const NodeId> ids, NodeId id) {
  return std::ranges::find(ids, id) != ids.end();
}

std::string brokers_text(const std::set<NodeId>& ids) {
  std::vector<std::int32_t> numbers;
  for (const NodeId id : ids) numbers.push_back(id.value);
  return fmt::format("broker{} {}", ids.size() == 1 ? "" : "s", fmt::join(numbers, ", "));
}

// A move that Kontiki makes only for balance takes no strength from a partition.
bool is_whole_while_balanced(const metadata::PartitionInfo& info, const multiraft::Leadership& known) {
  using enum metadata::Mover;
  return info.reassignment &&
         (info.reassignment->mover == kBalancing || info.reassignment->mover == kRacks) &&
         known.in_sync.size() >= info.target().size();
}

// Why partitions have no leader.
struct LeaderlessCauses {
  bool has_stopped = false;  // the broker of a replica
  std::set<NodeId> damaged;  // copies without which a partition has no majority
  bool needs_all = false;    // the recovery of one of these partitions needs the folders of all brokers

  bool needs_recovery() const { return needs_all && !has_stopped; }
};

bool tells_of_damage(const ReportedFinding& finding) {
  return finding.kind == name_of(FindingKind::kDamagedCopy) ||
         finding.kind == name_of(FindingKind::kLostOffsets);
}

class HealthJudge {
 public:
  HealthJudge(ShardContext& first, std::int64_t since_us)
      : view_(view_of(first)),
        board_(first.broker().status_board()),
        disks_(first.broker().disk_watch()),
        heals_(first.options().heal_after_ms > 0),
        growth_(growth_rule_of(first.options())),
        own_(board_.own_status()),
        current_(statuses_since(board_, since_us)) {
    current_[view_.self] = &own_;
    for (const auto& [id, status] : current_) heard_.insert(status->hears.begin(), status->hears.end());
  }

  std::vector<ReportedFinding> judge() {
    ClusterView reached = view_;
    reached.alive = own_.reaches;
    if (reached.is_cut_off()) {
      judge_minority();
    } else if (is_slow_itself()) {
      return judge_only_itself();
    } else {
      judge_brokers();
      if (auto restore = unfinished_restores(view_.cluster)) add_finding(found_, std::move(*restore));
      judge_links();
      judge_metadata();
      for (ReportedFinding& risk : zone_risks(view_.cluster, view_.voters, heals_))
        add_finding(found_, std::move(risk));
      if (auto few = few_replicas(view_.cluster, growth_, heals_)) add_finding(found_, std::move(*few));
    }
    add_reports();
    if (!reached.is_cut_off()) advise_on_lost_offsets();
    judge_partitions(!reached.is_cut_off());
    return verdict();
  }

 private:
  std::vector<ReportedFinding> verdict() {
    std::set<NodeId> abandoned;
    for (const auto& [id, node] : view_.cluster.nodes())
      if (is_abandoned(id)) abandoned.insert(id);
    reconcile_advice(found_, abandoned);
    return worst_first(found_);
  }

  void add(FindingKind kind, NodeId broker, std::string text, std::string advice,
           std::vector<TopicPartition> examples = {}, FindingTraits traits = {}) {
    ReportedFinding finding = reported(kind, broker, std::move(text), std::move(advice));
    finding.examples = std::move(examples);
    finding.traits = traits;
    add_finding(found_, std::move(finding));
  }

  bool is_overdue(NodeId id) const {
    return id != view_.self && is_among(own_.reaches, id) && view_.cluster.node(id) != nullptr &&
           !board_.was_stalled(id) && board_.fresh_report(id) == nullptr;
  }

  // When most answers are late, the fault is more likely here than with each of the others.
  bool is_slow_itself() const {
    if (brokers_that_find(current_, FindingKind::kSickLeader, view_.self) > 0) return true;
    const auto late = std::ranges::count_if(
        own_.reaches, [&](NodeId id) { return !current_.contains(id) && !board_.was_stalled(id); });
    return late >= 2 && late >= std::ssize(current_) &&
           std::ranges::any_of(own_.reaches, [&](NodeId id) { return is_overdue(id); });
  }

  // Its view of brokers and leaders may be old, so it only passes on what the brokers report.
  std::vector<ReportedFinding> judge_only_itself() {
    add_reports();
    add(FindingKind::kSlowLink, view_.self,
        fmt::format("broker {} gets the state of the others too late to judge the cluster", view_.self.value),
        "Check its network and its load. Ask another broker for the health.");
    return verdict();
  }

  // `kontiki recover` retires the folders of the brokers that it leaves out.
  bool is_abandoned(NodeId id) const {
    return !heard_.contains(id) && metadata::is_abandoned(view_.cluster, id);
  }

  bool has_leader(const metadata::PartitionInfo& info) const {
    const multiraft::Leadership* known = view_.leaders.find(info.log_id);
    return known != nullptr && heard_.contains(known->leader);
  }

  bool needs_all_folders(std::string_view topic, const metadata::PartitionInfo& info) const {
    return view_.cluster.nodes().size() > 1 &&
           (info.replicas.size() > 1 || metadata::is_internal_topic(topic));
  }

  std::string advice_to_recover() const {
    std::string command = "kontiki recover";
    bool abandons = false;
    for (const auto& [id, node] : view_.cluster.nodes()) {
      if (view_.cluster.is_gone(id)) continue;
      if (is_abandoned(id))
        abandons = true;
      else
        command += fmt::format(" --data DIR{}", id.value);
    }
    return multiraft::recover_all_advice(abandons ? command + " --abandon" : command);
  }

  // A replica knows neither all brokers, nor whether another one still leads.
  void advise_on_lost_offsets() {
    for (ReportedFinding& finding : found_) {
      if (finding.kind != name_of(FindingKind::kLostOffsets)) continue;
      const TopicPartition& place = finding.partition;
      const metadata::PartitionInfo* info = view_.cluster.partition(place.topic, place.partition);
      if (info == nullptr || !needs_all_folders(place.topic, *info)) continue;
      std::string_view effect =
          has_leader(*info) ? multiraft::kLossSparesTheRest : multiraft::kLossWithoutLeader;
      if (finding.traits.stops_partition) effect = multiraft::kLossStopsPartition;
      finding.advice = fmt::format("{} {}", effect, advice_to_recover());
      finding.traits.advises_a_stop = true;
    }
  }

  void add_causes(std::string_view topic, std::int32_t partition, const metadata::PartitionInfo& info,
                  LeaderlessCauses& causes) const {
    std::set<NodeId> damaged;
    if (const auto at = damaged_.find({std::string(topic), partition}); at != damaged_.end())
      damaged = at->second;
    const auto is_stopped = [&](NodeId id) { return !heard_.contains(id) && !is_abandoned(id); };
    const auto is_sound = [&](NodeId id) { return !is_stopped(id) && !damaged.contains(id); };
    causes.has_stopped = causes.has_stopped || std::ranges::any_of(info.replicas, is_stopped);
    if (damaged.empty() || 2 * std::ranges::count_if(info.replicas, is_sound) > std::ssize(info.replicas))
      return;
    causes.damaged.merge(damaged);
    causes.needs_all |= needs_all_folders(topic, info);
  }

  // A minority must not advise a recovery: the majority may serve elsewhere.
  std::string advice_for_leaderless(const LeaderlessCauses& causes, bool has_majority) const {
    if (!has_majority) return "Start the stopped brokers.";
    const std::string damage =
        causes.damaged.empty() ? "" : fmt::format("Copies on {} are damaged. ", brokers_text(causes.damaged));
    if (causes.has_stopped)
      return damage + "Start the stopped brokers. If they are lost for good, see `kontiki recover --help`.";
    if (causes.needs_recovery())
      return damage + "If no leader is elected within a minute, only a recovery helps. " +
             advice_to_recover();
    if (damage.empty())
      return "Their brokers run. If no leader is elected soon, read their logs. A replica on a new disk does not "
             "vote. If the others are no majority, see `kontiki recover --help`.";
    return damage + "The finding about each copy says what to do.";
  }

  // It cannot tell a broker that is down from one that it does not reach.
  void judge_minority() {
    std::set<NodeId> missing;
    for (const auto& [id, node] : view_.cluster.nodes())
      if (!is_among(own_.reaches, id) && !view_.cluster.is_gone(id)) missing.insert(id);
    add(FindingKind::kNoMajority, view_.self,
        fmt::format("broker {} reaches no majority of the brokers{}", view_.self.value,
                    missing.empty() ? "" : ": it has no link to " + brokers_text(missing)),
        "Start the stopped brokers, or repair the network. Until then, this broker's view may be out of date.");
  }

  void judge_brokers() {
    for (const auto& [id, node] : view_.cluster.nodes()) {
      if (heard_.contains(id)) continue;
      if (is_abandoned(id))
        add(view_.cluster.is_gone(id) ? FindingKind::kBrokerGone : FindingKind::kBrokerDown, id,
            fmt::format("broker {} was abandoned by `kontiki recover`", id.value),
            "Never start it with its old folder: it could serve clients the old history. Start it with an empty "
            "folder, or remove it with `kontiki cluster remove` once it holds no replica.");
      else if (view_.cluster.is_gone(id))
        add(FindingKind::kBrokerGone, id,
            fmt::format("broker {} is gone, and holds no replica and no vote", id.value),
            fmt::format("Start it again, or run `kontiki cluster remove {}`.", id.value));
      else
        add(FindingKind::kBrokerDown, id, fmt::format("broker {} is down", id.value),
            "Start it again, and stop no other broker meanwhile. If it runs, check its disk, its network and its log.");
    }
  }

  // The broker with most cut links is named first, and each link only once.
  void judge_links() {
    const auto has_links = [&](NodeId id) {
      return heard_.contains(id) && view_.cluster.node(id) != nullptr && !board_.was_stalled(id);
    };
    std::map<NodeId, std::set<NodeId>> cuts;
    for (const auto& [id, status] : current_)
      for (const NodeId other : heard_)
        if (has_links(id) && has_links(other) && !is_among(status->reaches, other)) {
          cuts[id].insert(other);
          cuts[other].insert(id);
        }
    while (!cuts.empty()) {
      const auto worst =
          cuts.extract(std::ranges::max_element(cuts, {}, [](const auto& one) { return one.second.size(); }));
      if (worst.mapped().empty()) break;
      for (const NodeId other : worst.mapped()) cuts[other].erase(worst.key());
      add(FindingKind::kCutLink, worst.key(),
          fmt::format("the link between broker {} and {} is cut", worst.key().value,
                      brokers_text(worst.mapped())),
          "Check the network, the firewall of the --peer port and the certificates, in both directions. The logs of "
          "these brokers say how connections fail.");
    }
  }

  void judge_metadata() {
    if (!heard_.contains(view_.metadata_leader)) {
      const bool do_all_run = std::ranges::all_of(view_.cluster.nodes(), [&](const auto& one) {
        return heard_.contains(one.first) || view_.cluster.is_gone(one.first) || is_abandoned(one.first);
      });
      ReportedFinding finding = reported(
          FindingKind::kNoLeader, kNoNode, "it has no leader",
          do_all_run
              ? "All brokers run. If no leader is elected soon, read their logs. If most copies are damaged, "
                "only a recovery helps. " +
                    advice_to_recover()
              : "Start a majority of the brokers that vote on the metadata.");
      finding.partition = {std::string(metadata::kMetadataTopic), 0};
      finding.traits.advises_a_stop = do_all_run;
      return add_finding(found_, std::move(finding));
    }
    if (const multiraft::Leadership* known = view_.leaders.find(kMetadataLog);
        known != nullptr && known->leader != kNoNode)
      count_behind(*known, view_.voters, metadata::kMetadataTopic, 0);
  }

  void add_reports() {
    for (const auto& [id, node] : view_.cluster.nodes()) {
      const StatusReport* report = board_.fresh_report(id);
      const BrokerStatus* status = id == view_.self ? &own_ : report != nullptr ? &report->status : nullptr;
      if (board_.was_stalled(id) && !view_.cluster.is_gone(id))
        add_finding(found_, reported(hanging_disk(id), view_.cluster));
      if (!heard_.contains(id)) continue;
      const multiraft::DiskRoom room = status != nullptr ? status->room : disks_.room_of(id);
      if (room != multiraft::DiskRoom::kEnough) full_.insert(id);
      if (status != nullptr) {
        for (const ReportedFinding& finding : status->findings) {
          if (tells_of_damage(finding))
            damaged_[{finding.partition.topic, finding.partition.partition}].insert(id);
          add_finding(found_, finding);
        }
        continue;
      }
      if (auto finding = disk_finding(id, {.room = room})) add_finding(found_, std::move(*finding));
      if (is_overdue(id) && !is_slow_itself())
        add(FindingKind::kSlowLink, id, fmt::format("broker {} does not report its state in time", id.value),
            "Check its network and its load.");
    }
  }

  void count_behind(const multiraft::Leadership& known, std::span<const NodeId> replicas,
                    std::string_view topic, std::int32_t partition) {
    for (const NodeId replica : replicas)
      if (!is_among(known.in_sync, replica) && heard_.contains(replica))
        behind_[replica].add(topic, partition);
  }

  bool lacks_room(const metadata::PartitionInfo& info) const {
    const auto is_full = [&](NodeId id) { return full_.contains(id); };
    const auto takes = [&](NodeId id) { return heard_.contains(id) && !is_full(id); };
    const metadata::Replicas& replicas = info.target();
    return std::ranges::any_of(replicas, is_full) &&
           2 * std::ranges::count_if(replicas, takes) <= std::ssize(replicas);
  }

  void judge_partitions(bool has_majority) {
    AffectedPartitions leaderless, refusing;
    LeaderlessCauses causes;
    for (const auto& [name, topic] : view_.cluster.topics()) {
      const bool holds_messages = !full_.empty() && !metadata::is_internal_topic(name);
      std::int32_t number = -1;
      for (const metadata::PartitionInfo& info : topic.partitions) {
        ++number;
        if (!has_leader(info)) {
          leaderless.add(name, number);
          add_causes(name, number, info, causes);
          continue;
        }
        const multiraft::Leadership* known = view_.leaders.find(info.log_id);
        if (!is_whole_while_balanced(info, *known)) count_behind(*known, info.replicas, name, number);
        if (holds_messages && lacks_room(info)) refusing.add(name, number);
      }
    }
    if (leaderless.count > 0)
      add(FindingKind::kNoLeader, kNoNode,
          leaderless.counted("partition has", "partitions have") + " no leader",
          "A partition needs a majority of its replicas. " + advice_for_leaderless(causes, has_majority),
          leaderless.examples, {.advises_a_stop = has_majority && causes.needs_recovery()});
    if (refusing.count > 0)
      add(FindingKind::kNoRoom, kNoNode,
          refusing.counted("partition refuses", "partitions refuse") + " messages for lack of room",
          "A majority of a partition's disks must have room.", refusing.examples);
    for (const auto& [id, affected] : behind_)
      add(FindingKind::kReplicaBehind, id,
          fmt::format("broker {} has {} behind", id.value,
                      affected.counted("replica that is", "replicas that are")),
          "Replicas catch up by themselves. If the number does not fall, read that broker's log.",
          affected.examples);
  }

  const ClusterView view_;
  const StatusBoard& board_;
  const DiskWatch& disks_;
  const bool heals_;
  const metadata::GrowthRule growth_;
  const BrokerStatus own_;
  CurrentStatuses current_;
  std::set<NodeId> heard_;  // by any broker that has answered
  std::set<NodeId> full_;
  std::map<std::pair<std::string, std::int32_t>, std::set<NodeId>> damaged_;  // by topic and partition
  std::map<NodeId, AffectedPartitions> behind_;
  std::vector<ReportedFinding> found_;
};

// Leaders announce themselves over their links, so the broker with most sound links knows most of them.
NodeId best_witness(ShardContext& first, std::int64_t since_us) {
  const StatusBoard& board = first.broker().status_board();
  const BrokerStatus own = board.own_status();
  CurrentStatuses current = statuses_since(board, since_us);
  current[first.self()] = &own;
  const auto rank = [&](const auto& one) {
    return std::tuple(
        brokers_that_find(current, FindingKind::kSickLeader, one.first) == 0,
        std::ssize(one.second->reaches) - brokers_that_find(current, FindingKind::kSlowLink, one.first),
        one.first == first.self());
  };
  return std::ranges::max_element(current, {}, rank)->first;
}

bool may_come_from_hand_over(const ReportedFinding& finding) {
  return finding.kind == name_of(FindingKind::kNoLeader) ||
         finding.kind == name_of(FindingKind::kReplicaBehind);
}

// A hand-over leaves its partition without a leader for one round trip, and without followers in sync for another.
// That is no fault. So if nothing else is wrong, the judgement is repeated when a hand-over would be complete.
void judge_after_hand_overs(ShardContext& first, std::int64_t since_us, HealthDone done) {
  constexpr std::int64_t kHandOverRoundTrips = 4;
  constexpr std::int64_t kHandOverUsMax = 1'000'000;
  std::vector<ReportedFinding> found = HealthJudge(first, since_us).judge();
  const auto is_other_fault = [](const ReportedFinding& finding) {
    return finding.severity <= Severity::kDegraded && !may_come_from_hand_over(finding);
  };
  if (std::ranges::none_of(found, may_come_from_hand_over) || std::ranges::any_of(found, is_other_fault))
    return done(std::move(found));
  const std::int64_t round_trip_us = first.clock().monotonic_us() - since_us;
  first.deadlines().after(
      std::min(kHandOverRoundTrips * round_trip_us, kHandOverUsMax),
      [&first, since_us, done = std::move(done)]() mutable { done(HealthJudge(first, since_us).judge()); });
}

}  // namespace

void ask_health(ShardContext& first, HealthDone done) {
  const std::int64_t since_us = first.clock().monotonic_us();
  first.broker().status_board().refresh([&first, since_us, done = std::move(done)]() mutable {
    const NodeId witness = best_witness(first, since_us);
    if (witness == first.self()) return judge_after_hand_overs(first, since_us, std::move(done));
    ask_broker(first, witness, HealthCall{},
               [&first, since_us, done = std::move(done)](CallResult<HealthCall> judged) mutable {
                 done(judged ? std::move(*judged) : HealthJudge(first, since_us).judge());
               });
  });
}

void serve(ShardContext& at, HealthCall, CallDone<HealthCall> done) {
  at.broker().status_board().refresh(
      [&at, since_us = at.clock().monotonic_us(), done = std::move(done)]() mutable {
        judge_after_hand_overs(at, since_us, std::move(done));
      });
}

}  // namespace kontiki::broker
