#include "recovery/planner.h"

#include "metadata/lineage.h"
#include "metadata/recovery.h"
#include "metadata/seeds.h"
#include "recovery/adoption.h"
#include "recovery/copies.h"
#include "recovery/plan_transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace kontiki::recovery {
namespace {

Configuration voters_of(std::vector<NodeId> voters) {
  std::ranges::sort(voters);
  return {.voters = std::move(voters), .outgoing = {}, .learners = {}};
}

class Planner {
 public:
  explicit Planner(const Case& the_case) : case_(the_case) {}
  Outcome<Plan> run();

 private:
  Outcome<void> choose_metadata();
  void choose_stand_in();
  void plan_metadata_members();
  NodeId member_of(NodeId broker) const;
  bool survives(NodeId broker) const { return std::ranges::binary_search(plan_.survivors, broker); }
  bool needs_force(const metadata::PartitionRef& ref) const;
  bool may_force(const metadata::PartitionRef& ref) const;
  void force(const metadata::PartitionRef& ref);
  void plan_skip(const metadata::PartitionInfo& info, const Configuration& members, Forced& forced) const;
  void rewrite_metadata();

  const Case& case_;
  Plan plan_;
  Uuid cluster_id_;
};

NodeId Planner::member_of(NodeId broker) const {
  const metadata::Node* node = plan_.metadata.node(broker);
  return node == nullptr || node->seed_slot == metadata::kNoSlot ? broker
                                                                 : metadata::Seeds::member(node->seed_slot);
}

void Planner::choose_stand_in() {
  const auto rank = [](const metadata::Cluster& one) {
    return std::pair(one.next_log_id(), one.nodes().size());
  };
  const Copies copies(case_, kMetadataLog);
  for (const auto& [broker, copy] : copies.all())
    if (metadata::Cluster found; found.restore(copy->state.bytes()) && rank(found) > rank(plan_.metadata))
      plan_.metadata = std::move(found);
}

Outcome<void> Planner::choose_metadata() {
  const Copy* best = nullptr;
  for (const Report& report : case_.reports) {
    plan_.survivors.push_back(report.broker);
    if (!report.cluster.is_zero() && !cluster_id_.is_zero() && report.cluster != cluster_id_)
      return failed(
          Problem::Kind::kUsage,
          fmt::format("broker {} belongs to cluster {}, and another one to cluster {}. Leave one of them out",
                      report.broker.value, report.cluster.text(), cluster_id_.text()));
    if (cluster_id_.is_zero()) cluster_id_ = report.cluster;
    const auto found = report.copies.find(kMetadataLog);
    if (found == report.copies.end() || found->second.lacks_state) continue;
    const LogStart& last = found->second.last;
    if (best == nullptr || std::pair(last.term, last.index) > std::pair(best->last.term, best->last.index))
      best = &found->second;
  }
  if (const auto filled = case_.filled.find(kMetadataLog); filled != case_.filled.end()) {
    const Copy& copy = filled->second.copy;
    if (best == nullptr || std::tuple(copy.last.term, copy.last.index, copy.lost.empty()) >
                               std::tuple(best->last.term, best->last.index, best->lost.empty()))
      best = &copy;
  }
  // A newer release may have written a state that this one cannot read. No stand-in replaces that.
  plan_.is_metadata_lost =
      best == nullptr || (plan_.metadata.restore(best->state.bytes()) && plan_.metadata.nodes().empty());
  if (plan_.is_metadata_lost && case_.adopts) choose_stand_in();
  if (plan_.metadata.nodes().empty())
    return failed(
        Problem::Kind::kDamaged,
        "none of these brokers has the beginning of the cluster's metadata, or a list of the brokers. Name another "
        "broker's folder, or restore a backup into a new cluster");
  plan_.may_lose_metadata = best == nullptr || plan_.is_metadata_lost || !best->lost.empty();
  for (const NodeId broker : plan_.survivors)
    if (plan_.metadata.node(broker) == nullptr)
      return failed(
          Problem::Kind::kUsage,
          fmt::format("the surviving metadata does not know broker {}. Leave it out", broker.value));
  for (const auto& [id, node] : plan_.metadata.nodes())
    if (!survives(id) && !plan_.metadata.is_gone(id)) plan_.absent.push_back(id);
  return {};
}

void Planner::plan_metadata_members() {
  const Copies copies(case_, kMetadataLog);
  std::vector<NodeId> seeds;
  for (const auto& [id, node] : plan_.metadata.nodes())
    if (node.seed_slot != metadata::kNoSlot) seeds.push_back(member_of(id));
  const Configuration members = copies.members(voters_of(seeds));
  const Copies::MemberOf name = [this](NodeId broker) { return member_of(broker); };
  if (plan_.is_local) {
    plan_.is_metadata_waiting = plan_.is_metadata_lost || !copies.can_go_on(members, name);
    return;
  }
  plan_.is_metadata_forced = plan_.is_metadata_lost || !copies.can_go_on(members, name);
  plan_.may_lose_metadata |= !copies.have_majority(members, name);
  plan_.metadata_term = copies.term() + kSkippedTerms;
  plan_.metadata_members = members;
  if (!plan_.is_metadata_forced) return;
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  for (const NodeId broker : plan_.survivors)
    (members.is_voter(member_of(broker)) ? voters : learners).push_back(member_of(broker));
  if (voters.empty()) {
    voters.push_back(learners.front());
    learners.erase(learners.begin());
  }
  std::ranges::sort(learners);
  plan_.metadata_members = voters_of(std::move(voters));
  plan_.metadata_members.learners = std::move(learners);
  plan_.metadata_members.epoch = members.epoch;
}

bool Planner::needs_force(const metadata::PartitionRef& ref) const {
  const metadata::PartitionInfo& info = ref.info();
  const Copies copies(case_, info.log_id);
  const Configuration members = copies.members(voters_of(info.founders));
  // A broker deletes a copy that the metadata does not give it.
  const auto as_replica = [&](NodeId broker) {
    return metadata::has(info.replicas, broker) ? broker : kNoNode;
  };
  return copies.epoch() > info.reassignments || !copies.can_go_on(members, as_replica);
}

// An absent broker may still serve any other log.
bool Planner::may_force(const metadata::PartitionRef& ref) const {
  if (!plan_.is_local) return true;
  const metadata::PartitionInfo& info = ref.info();
  const Copies copies(case_, info.log_id);
  const Configuration members = copies.members(voters_of(info.founders));
  const bool is_only_copy =
      copies.all().size() == 1 && members.voters == info.replicas && members.outgoing.empty() &&
      info.replicas == metadata::Replicas{copies.all().front().first} && !info.reassignment;
  return is_only_copy && kind_of_topic(ref.topic->name) == LogKind::kPartition;
}

// Consumers may have read other messages at the offsets that the copy does not know to be committed.
void Planner::plan_skip(const metadata::PartitionInfo& info, const Configuration& members,
                        Forced& forced) const {
  const Copy copy = forced.copy.value_or(Copy{});
  forced.skipped_from = copy.last.next_offset;
  if (!forced.is_end_lost) return;
  const bool is_alone = info.replicas == metadata::Replicas{forced.keeper} && members.voters == info.replicas;
  if (is_alone && copy.known_end != kNoOffset) {
    forced.skipped = copy.known_end - copy.last.next_offset;
    return;
  }
  if (!is_alone) forced.skipped_from = copy.unsure_from;
  // The copy may lack the offsets that earlier recoveries have skipped, and those that were used behind them.
  const std::uint64_t recoveries = era_of(info.term);
  const std::uint64_t missed = recoveries - std::min(recoveries, era_of(copy.last.term));
  forced.is_skip_guessed = true;
  const std::int64_t longest = offsets_skipped_in(Term(kPlaces));
  forced.skipped = case_.skipped_offsets +
                   2 * static_cast<std::int64_t>(missed) * std::max(case_.skipped_offsets, longest);
}

void Planner::force(const metadata::PartitionRef& ref) {
  const metadata::PartitionInfo& info = ref.info();
  const Copies copies(case_, info.log_id);
  const Configuration members = copies.members(voters_of(info.founders));
  Forced forced{.name = {ref.topic->name, ref.partition},
                .kind = kind_of_topic(ref.topic->name),
                .term = std::max(copies.term(), info.term) + kSkippedTerms,
                .epoch = std::max(copies.epoch(), info.reassignments) + (plan_.is_local ? 0 : 1),
                .is_end_lost = !copies.have_majority(members, std::identity()),
                .is_mirrored = ref.topic->is_copy()};
  if (copies.all().empty()) {
    const auto replica =
        std::ranges::find_if(info.target(), [this](NodeId broker) { return survives(broker); });
    forced.keeper = replica != info.target().end()
                        ? *replica
                        : plan_.survivors[info.log_id.value % plan_.survivors.size()];
  } else {
    const auto [keeper, copy] = copies.best(!forced.is_end_lost);
    forced.keeper = keeper;
    const auto filled = case_.filled.find(info.log_id);
    forced.copy =
        filled != case_.filled.end() && filled->second.keeper == keeper ? filled->second.copy : *copy;
  }
  if (forced.kind == LogKind::kPartition) plan_skip(info, members, forced);
  plan_.forced.emplace(info.log_id, std::move(forced));
}

void Planner::rewrite_metadata() {
  // A survivor that does not carry the plan out must be refused like a broker that is absent.
  plan_.has_new_cluster_id = plan_.metadata.nodes().size() > 1 || case_.abandons || cluster_id_.is_zero();
  metadata::Recovery recovery{.cluster_id = plan_.has_new_cluster_id
                                                ? metadata::recovered_cluster_id(cluster_id_, plan_.id)
                                                : cluster_id_,
                              .skipped_producer_ids = kSkippedProducerIds};
  if (!plan_.orphans.empty()) recovery.next_log_id = *plan_.orphans.rbegin() + 1;
  for (const auto& [log_id, forced] : plan_.forced)
    recovery.kept.push_back({log_id, forced.keeper, forced.epoch, forced.term});
  recovery.survivors = plan_.survivors;
  plan_.metadata.recover(recovery);
}

Outcome<Plan> Planner::run() {
  plan_.id = id_of(case_);
  if (auto chosen = choose_metadata(); !chosen) return unexpected(chosen.error());
  plan_.is_local = !plan_.absent.empty() && !case_.abandons;
  for (const auto& [name, topic] : plan_.metadata.topics())
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      const metadata::PartitionRef ref{&topic, static_cast<std::int32_t>(i)};
      if (!needs_force(ref)) continue;
      if (may_force(ref))
        force(ref);
      else
        ++plan_.waiting_partitions;
    }
  plan_metadata_members();
  if (plan_.is_local || plan_.is_empty()) {
    plan_.may_lose_metadata = plan_.is_metadata_lost = false;
    return std::move(plan_);
  }

  adopt_unknown_logs(case_, plan_);
  for (const LogId log_id : plan_.adopted) force(*plan_.metadata.partition(log_id));
  auto transactions = plan_transactions(case_, plan_);
  if (!transactions) return unexpected(transactions.error());
  plan_.ended_transactions = transactions->ended;
  for (auto& [log_id, state] : transactions->states) {
    if (!plan_.forced.contains(log_id)) force(*plan_.metadata.partition(log_id));
    plan_.forced.at(log_id).state = std::move(state);
  }
  rewrite_metadata();
  return std::move(plan_);
}

}  // namespace

Outcome<Plan> make_plan(const Case& the_case) {
  return Planner(the_case).run();
}

}  // namespace kontiki::recovery
