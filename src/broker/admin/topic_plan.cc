#include "broker/admin/topic_plan.h"

#include "base/limits.h"
#include "broker/admin/own_settings.h"
#include "broker/admin/tiering_plan.h"
#include "metadata/move_targets.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/recovery.h"
#include "metadata/result_topics.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_configs.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using Placement = std::vector<metadata::Replicas>;

constexpr std::int32_t kDefault = -1;  // in a request: the broker's default

AdminResult<metadata::Configs> plan_configs(const std::vector<kafka::CreateTopicsRequest::Config>& wanted) {
  metadata::Configs configs;
  for (const auto& config : wanted) {
    if (!config.value)
      return refused(ErrorCode::kInvalidConfig, fmt::format("The setting \"{}\" has no value.", config.name));
    configs[config.name] = metadata::tidy_topic_config(config.name, *config.value);
  }
  if (auto message = metadata::check_topic_configs(configs))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  drop_copied_defaults({}, configs);
  return configs;
}

// For a new replica, the best first.
enum class Fitness : std::uint8_t { kHasRoom, kFull, kDown, kDrained, kGone };

Fitness fitness_of(const ClusterView& view, NodeId node) {
  const bool is_drained = view.cluster.is_drained(node);
  if (!view.is_alive(node)) return is_drained || view.cluster.is_gone(node) ? Fitness::kGone : Fitness::kDown;
  if (is_drained) return Fitness::kDrained;
  return view.is_disk_full(node) ? Fitness::kFull : Fitness::kHasRoom;
}

// Abandoned brokers take the place of other brokers that are down, since a partition can begin without them.
void fill_with_abandoned(const ClusterView& view, std::vector<metadata::NodeLoad> down,
                         std::size_t replication_factor, std::vector<metadata::NodeLoad>& nodes) {
  std::erase_if(down, [&](const auto& load) { return !metadata::is_abandoned(view.cluster, load.node); });
  std::erase_if(nodes, [&](const auto& load) { return !view.is_alive(load.node); });
  if (nodes.empty() || nodes.size() + down.size() < replication_factor) return;
  std::copy_n(down.begin(), replication_factor - nodes.size(), std::back_inserter(nodes));
}

// One list of replicas that a client chose.
AdminResult<metadata::Replicas> plan_replicas(const ClusterView& view, const std::vector<std::int32_t>& ids) {
  if (ids.empty())
    return refused(ErrorCode::kInvalidReplicaAssignment, "A partition is assigned to no broker.");
  metadata::Replicas replicas;
  for (const std::int32_t id : ids) {
    const NodeId node(id);
    if (view.cluster.node(node) == nullptr)
      return refused(ErrorCode::kInvalidReplicaAssignment, fmt::format("There is no broker {}.", id));
    if (std::find(replicas.begin(), replicas.end(), node) != replicas.end())
      return refused(ErrorCode::kInvalidReplicaAssignment,
                     fmt::format("A partition is assigned to broker {} twice.", id));
    replicas.push_back(node);
  }
  return replicas;
}

AdminResult<Placement> plan_assignments(const ClusterView& view,
                                        const kafka::CreateTopicsRequest::Topic& wanted) {
  if (wanted.num_partitions != kDefault || wanted.replication_factor != kDefault)
    return refused(
        ErrorCode::kInvalidRequest,
        "With replica assignments, the number of partitions and the replication factor must be -1.");
  Placement placement(wanted.assignments.size());
  for (const auto& assignment : wanted.assignments) {
    const auto at = static_cast<std::size_t>(assignment.partition_index);
    if (assignment.partition_index < 0 || at >= placement.size() || !placement[at].empty())
      return refused(ErrorCode::kInvalidReplicaAssignment,
                     "The assigned partitions must be numbered from 0, each once.");
    auto replicas = plan_replicas(view, assignment.broker_ids);
    if (!replicas) return unexpected(replicas.error());
    placement[at] = std::move(*replicas);
  }
  for (const auto& replicas : placement)
    if (replicas.size() != placement.front().size())
      return refused(ErrorCode::kInvalidReplicaAssignment,
                     "Each partition must be assigned to the same number of brokers.");
  return placement;
}

AdminResult<Placement> plan_added(const ClusterView& view,
                                  const std::vector<kafka::CreatePartitionsRequest::Assignment>& assignments,
                                  std::size_t partitions, std::size_t replication_factor) {
  if (assignments.size() != partitions)
    return refused(
        ErrorCode::kInvalidReplicaAssignment,
        fmt::format("{} partitions would be added, but {} are assigned.", partitions, assignments.size()));
  Placement placement;
  for (const auto& assignment : assignments) {
    auto replicas = plan_replicas(view, assignment.broker_ids);
    if (!replicas) return unexpected(replicas.error());
    if (replicas->size() != replication_factor)
      return refused(ErrorCode::kInvalidReplicaAssignment,
                     fmt::format("The partitions of this topic have {} replicas.", replication_factor));
    placement.push_back(std::move(*replicas));
  }
  return placement;
}

// A due record keeps the number of its partition. That is its key's partition in the target only if the target's count
// divides that of the delaying topic. A queue places its jobs itself.
AdminResult<void> check_delaying_topics(const metadata::Cluster& cluster, const metadata::Topic& target,
                                        std::int32_t count) {
  if (metadata::is_queue(target.configs)) return {};
  for (const metadata::TopicLink& link : cluster.links().to(target.name)) {
    const metadata::Topic* source =
        link.kind == metadata::TopicLink::Kind::kDelivery ? cluster.topic(link.source) : nullptr;
    if (source == nullptr || source->partitions.size() % static_cast<std::size_t>(count) == 0) continue;
    return refused(
        ErrorCode::kInvalidPartitions,
        fmt::format(
            "A topic with {} partitions names this one in {}, and its delayed messages would miss "
            "the partitions of their keys. First give that topic {} partitions, or a multiple of that.",
            source->partitions.size(), metadata::kDeliveryTopic, count));
  }
  return {};
}

}  // namespace

TopicPlanner::TopicPlanner(const ClusterView& view, const BrokerOptions& options, Prng& prng)
    : view_(view), options_(options), prng_(prng) {}

AdminResult<void> TopicPlanner::reserve(std::size_t partitions) {
  if (partitions > partitions_left_)
    return refused(ErrorCode::kPolicyViolation,
                   fmt::format("One request may make up to {} partitions.", kPartitionsMax));
  partitions_left_ -= partitions;
  return {};
}

// While all others are down, nothing can be made that needs them.
std::size_t TopicPlanner::brokers_to_count_on() const {
  if (view_.alive.size() < 2) return view_.alive.size();
  return static_cast<std::size_t>(std::ranges::count_if(view_.cluster.nodes(), [&](const auto& one) {
    return !view_.cluster.is_gone(one.first) && !view_.cluster.is_drained(one.first);
  }));
}

// The nodes on which to place partitions of so many replicas: those that run and have room. If they are too few,
// others make up the number, as long as a majority of every partition's replicas runs. Even full disks take a
// topic, since a dead letter or a commit may be what frees them.
AdminResult<std::vector<metadata::NodeLoad>> TopicPlanner::usable_nodes(std::size_t replication_factor) {
  if (!counted_) {
    running_ = metadata::node_loads(view_.cluster, [&](NodeId node) { return view_.is_alive(node); });
    down_ = metadata::node_loads(view_.cluster, [&](NodeId node) { return !view_.is_alive(node); });
    // A seed that is not in their list any more was replaced, and will hardly come back.
    std::ranges::partition(down_, [&](const metadata::NodeLoad& load) {
      const metadata::Node& node = *view_.cluster.node(load.node);
      return !view_.cluster.seeds().empty() || node.seed_slot == metadata::kNoSlot ||
             std::ranges::any_of(options_.seeds,
                                 [&](const env::Address& seed) { return seed.text() == node.peer_address; });
    });
    counted_ = true;
  }
  std::vector<metadata::NodeLoad> all = running_;
  std::ranges::sort(all, {},
                    [](const metadata::NodeLoad& load) { return std::pair(load.replicas, load.node); });
  all.insert(all.end(), down_.begin(), down_.end());
  std::multimap<Fitness, const metadata::NodeLoad*> known;
  for (const metadata::NodeLoad& load : all) known.emplace(fitness_of(view_, load.node), &load);
  std::vector<metadata::NodeLoad> nodes;
  std::size_t down = 0;
  for (const auto& [fitness, load] : known) {
    const bool runs = view_.is_alive(load->node);
    const bool is_among_best = runs && fitness == known.begin()->first;
    if (!is_among_best && nodes.size() >= replication_factor) break;
    if (runs || 2 * ++down < replication_factor) nodes.push_back(*load);
  }
  if (nodes.size() < replication_factor) fill_with_abandoned(view_, down_, replication_factor, nodes);
  if (nodes.size() < replication_factor)
    return refused(ErrorCode::kInvalidReplicationFactor,
                   fmt::format("{} replicas need as many brokers: {} are registered, {} of them answer.",
                               replication_factor, running_.size() + down_.size(), running_.size()));
  std::ranges::sort(nodes, {}, &metadata::NodeLoad::node);
  return nodes;
}

void TopicPlanner::count(const Placement& placement) {
  std::map<NodeId, metadata::NodeLoad*> loads;
  for (auto& load : running_) loads[load.node] = &load;
  for (auto& load : down_) loads[load.node] = &load;
  for (const auto& replicas : placement) {
    ++loads.at(replicas.front())->leaders;
    for (const NodeId node : replicas) ++loads.at(node)->replicas;
  }
}

AdminResult<Placement> TopicPlanner::place(std::int32_t partitions, std::size_t replication_factor) {
  if (const auto room = reserve(static_cast<std::size_t>(partitions)); !room) return unexpected(room.error());
  const auto nodes = usable_nodes(replication_factor);
  if (!nodes) return unexpected(nodes.error());
  auto placement = metadata::place(*nodes, partitions, static_cast<std::int32_t>(replication_factor), prng_);
  if (!placement) return unexpected(explain(placement.error()));
  // The first replica is to lead, so it should be one that runs.
  for (auto& replicas : *placement) {
    const auto running =
        std::find_if(replicas.begin(), replicas.end(), [&](NodeId node) { return view_.is_alive(node); });
    if (running != replicas.end()) std::iter_swap(replicas.begin(), running);
  }
  count(*placement);
  return std::move(*placement);
}

AdminResult<Placement> TopicPlanner::place_counts(std::int32_t partitions, std::int32_t replication_factor) {
  if (partitions == kDefault) partitions = options_.default_partitions;
  if (replication_factor == kDefault)
    replication_factor = options_.replication_factor(options_.default_replication_factor,
                                                     brokers_to_count_on(), view_.cluster.founders());
  if (partitions <= 0 || partitions > limits::kPartitionsPerTopicMax)
    return refused(ErrorCode::kInvalidPartitions,
                   fmt::format("A topic has 1 to {} partitions, or -1 for the default; not {}.",
                               limits::kPartitionsPerTopicMax, partitions));
  if (replication_factor <= 0 || replication_factor > static_cast<std::int32_t>(limits::kReplicasMax))
    return refused(ErrorCode::kInvalidReplicationFactor,
                   fmt::format("A partition has 1 to {} replicas, or -1 for the default; not {}.",
                               limits::kReplicasMax, replication_factor));
  return place(partitions, static_cast<std::size_t>(replication_factor));
}

AdminResult<Placement> TopicPlanner::place_copy(const metadata::Topic* copy, std::int32_t partitions) {
  return place_counts(partitions, copy == nullptr
                                      ? kDefault
                                      : static_cast<std::int32_t>(copy->partitions.front().target().size()));
}

AdminResult<metadata::CreateTopic> TopicPlanner::create(const kafka::CreateTopicsRequest::Topic& wanted) {
  if (wanted.name == metadata::kMetadataTopic)
    return refused(ErrorCode::kInvalidRequest, fmt::format("{} is the metadata's own log.", wanted.name));
  // Tools that make it themselves are content with one that is there.
  if (metadata::is_internal_topic(wanted.name) && view_.cluster.topic(wanted.name) == nullptr)
    return refused(
        ErrorCode::kInvalidTopicException,
        fmt::format("The topic {} is internal. The brokers create it when they need it.", wanted.name));
  return plan(wanted);
}

AdminResult<metadata::CreateTopic> TopicPlanner::create_coordinators(std::string_view name) {
  kafka::CreateTopicsRequest::Topic wanted;
  wanted.name = name;
  wanted.num_partitions = options_.coordinators;
  wanted.replication_factor = static_cast<std::int16_t>(options_.replication_factor(
      options_.coordinator_replication, brokers_to_count_on(), view_.cluster.founders()));
  return plan(wanted);
}

// A queue or group may name the topic for its dead letters already.
void TopicPlanner::prepare_for_letters(const std::string& name, metadata::Configs& configs) {
  using enum metadata::TopicLink::Kind;
  for (const metadata::TopicLink& link : view_.cluster.links().to(name)) {
    if (link.kind != kDelivery) configs.emplace(metadata::kTakesDeadLetters, "true");
    if (link.kind == kLettersOfQueue) configs.emplace("retention.unfinished", "true");
  }
}

AdminResult<metadata::CreateTopic> TopicPlanner::plan(const kafka::CreateTopicsRequest::Topic& wanted) {
  if (!metadata::is_valid_topic_name(wanted.name)) return unexpected(explain(metadata::Error::kInvalidName));
  if (view_.cluster.topic(wanted.name) != nullptr) return unexpected(explain(metadata::Error::kTopicExists));
  auto configs = plan_configs(wanted.configs);
  if (!configs) return unexpected(configs.error());
  if (!metadata::is_internal_topic(wanted.name))
    configs->emplace(metadata::kKeyPartitioner, metadata::kPartitionerOfNewTopics);
  if (metadata::key_partitioner_of(*configs) == metadata::kPerWriter)
    configs->erase(std::string(metadata::kKeyPartitioner));
  if (auto message = metadata::check_queue_configs(view_.cluster, wanted.name, *configs))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  if (!metadata::is_queue(*configs)) prepare_for_letters(wanted.name, *configs);
  if (const metadata::Topic* queue = metadata::queue_with_results_in(view_.cluster, wanted.name)) {
    // Its creator may not know that the queue keeps results, and would get them among its own records.
    if (metadata::has_auto_results(queue->configs) && !queue->is_copy() && !metadata::takes_results(*configs))
      return refused(
          ErrorCode::kInvalidConfig,
          fmt::format("The name {} is reserved for the results of the queue {}. Choose another name, or "
                      "first give the queue a time in {}, or 0 for no results.",
                      wanted.name, queue->name, metadata::kQueueResults));
    metadata::complete_results_topic(metadata::results_ms_of(queue->configs), *configs);
    if (auto message = metadata::check_results_topic(wanted.name, *configs))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
  }
  if (const auto tiering = check_tiering_here(view_.cluster, options_, {}, *configs); !tiering)
    return unexpected(tiering.error());
  if (const auto limits = check_local_limits(options_, {}, *configs); !limits)
    return unexpected(limits.error());
  if (const auto room = reserve(wanted.assignments.size()); !room) return unexpected(room.error());
  std::int32_t partitions = wanted.num_partitions;
  // A due record goes to the partition of the same number, which is that of its key only if both topics have as many.
  const auto* target = view_.cluster.topic(metadata::topic_config_value(*configs, metadata::kDeliveryTopic));
  if (partitions == kDefault && target != nullptr)
    partitions = static_cast<std::int32_t>(target->partitions.size());
  if (partitions == kDefault && metadata::is_queue(*configs)) partitions = 1;
  auto placement = wanted.assignments.empty() ? place_counts(partitions, wanted.replication_factor)
                                              : plan_assignments(view_, wanted);
  if (!placement) return unexpected(placement.error());
  if (auto message = metadata::check_replica_configs(*configs, placement->front().size()))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  metadata::CreateTopic command{.name = wanted.name,
                                .id = Uuid::random(prng_),
                                .configs = std::move(*configs),
                                .partitions = std::move(*placement),
                                .is_by_hand = !wanted.assignments.empty()};
  if (const auto error = view_.cluster.check(command); error != metadata::Error::kNone)
    return unexpected(explain(error));
  return command;
}

AdminResult<metadata::CreateTopic> TopicPlanner::create_default(const std::string& name) {
  kafka::CreateTopicsRequest::Topic wanted;
  wanted.name = name;
  wanted.num_partitions = kDefault;
  wanted.replication_factor = kDefault;
  return create(wanted);
}

AdminResult<metadata::CreateTopic> TopicPlanner::create_results(const metadata::Topic& queue) {
  kafka::CreateTopicsRequest::Topic wanted;
  wanted.name = metadata::results_topic(queue.name);
  wanted.num_partitions = 1;
  wanted.replication_factor = static_cast<std::int16_t>(queue.partitions.front().target().size());
  wanted.configs.push_back({std::string(metadata::kTakesResults), "true"});
  return create(wanted);
}

AdminResult<metadata::CreatePartitions> TopicPlanner::grow(
    const kafka::CreatePartitionsRequest::Topic& wanted) {
  const auto* topic = view_.cluster.topic(wanted.name);
  if (topic == nullptr) return unexpected(explain(metadata::Error::kUnknownTopic));
  if (metadata::is_internal_topic(topic->name)) return unexpected(internal_topic(topic->name));
  const auto existing = static_cast<std::int32_t>(topic->partitions.size());
  if (wanted.count <= existing || wanted.count > limits::kPartitionsPerTopicMax)
    return refused(ErrorCode::kInvalidPartitions,
                   fmt::format("The topic has {} partitions: it can get more, up to {}, but not {}.",
                               existing, limits::kPartitionsPerTopicMax, wanted.count));
  const auto rules = metadata::queue_rules(topic->configs);
  if (rules && !rules->first_limit().empty())
    return refused(
        ErrorCode::kInvalidPartitions,
        fmt::format(
            "A queue with {} cannot get more partitions, because each would count by itself. Make its limits unlimited first.",
            rules->first_limit()));
  if (rules && rules->has_priorities)
    return refused(
        ErrorCode::kInvalidPartitions,
        fmt::format(
            "A queue with {} cannot get more partitions, because each would sort only its own jobs. Turn it off first.",
            metadata::kQueuePriorities));
  if (rules && rules->has_batches)
    return refused(
        ErrorCode::kInvalidPartitions,
        fmt::format(
            "A queue with {} cannot get more partitions, because each would count only its own members. Turn it off first.",
            metadata::kQueueBatches));
  if (rules && (rules->is_ordered || rules->drops_repeats()))
    return refused(
        ErrorCode::kInvalidPartitions,
        fmt::format("A queue with {} cannot get more partitions, because jobs of one {} would reach two.",
                    rules->is_ordered ? metadata::kQueueOrdered : rules->unique_setting(),
                    rules->is_ordered ? "key" : "id"));
  if (const auto fits = check_delaying_topics(view_.cluster, *topic, wanted.count); !fits)
    return unexpected(fits.error());
  const std::size_t replication_factor = topic->partitions.front().target().size();
  auto placement = wanted.assignments
                       ? plan_added(view_, *wanted.assignments,
                                    static_cast<std::size_t>(wanted.count - existing), replication_factor)
                       : place(wanted.count - existing, replication_factor);
  if (!placement) return unexpected(placement.error());
  metadata::CreatePartitions command{.id = topic->id,
                                     .existing = existing,
                                     .added = std::move(*placement),
                                     .is_by_hand = wanted.assignments.has_value()};
  if (const auto error = view_.cluster.check(command); error != metadata::Error::kNone)
    return unexpected(explain(error));
  return command;
}

}  // namespace kontiki::broker
