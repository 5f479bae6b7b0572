#include "gateway/admin/survey.h"

#include "broker/api/hidden_topics.h"
#include "broker/api/permissions.h"
#include "broker/api/shown_findings.h"
#include "broker/broker.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/health/health.h"
#include "kafka/dead_letter.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::gateway {
namespace {

using metadata::AclOperation;

constexpr std::size_t kLagPartitionsMax = 1'000'000;  // of one request

bool may_on_topic(const broker::CallerRef& caller, AclOperation operation, const std::string& name) {
  return caller == nullptr || caller->may(operation, metadata::AclResource::kTopic, name);
}

ClusterSurvey cluster_survey(broker::ShardBroker& shard, const Identity& identity) {
  const auto caller = broker::caller_of(shard, identity.user, identity.groups, identity.remote);
  const broker::ClusterView view = broker::view_of(shard);
  ClusterSurvey survey;
  survey.id = view.cluster_id().value_or("");
  survey.controller = view.is_alive(view.metadata_leader) ? view.metadata_leader.value : -1;
  survey.may_describe = caller == nullptr || caller->may_cluster(AclOperation::kDescribe);
  survey.has_rules = shard.options().acls;
  std::map<std::int32_t, ClusterSurvey::Broker> brokers;
  for (const auto& [id, node] : view.cluster.nodes()) {
    auto& one = brokers[id.value] = {
        id.value, env::Address{node.host, node.port}.text(), {}, node.rack, view.is_alive(id)};
    one.is_gone = view.cluster.is_gone(id);
    if (node.external) one.external_address = env::Address{node.external->host, node.external->port}.text();
  }
  for (const auto& [name, topic] : view.cluster.topics()) {
    for (const metadata::PartitionInfo& info : topic.partitions) {
      const auto partition = view.describe(0, info);
      for (const std::int32_t id : partition.replica_nodes) {
        const auto broker = brokers.find(id);
        if (broker == brokers.end()) continue;
        ++broker->second.replicas;
        if (id == partition.leader_id) ++broker->second.leads;
        if (std::ranges::count(partition.isr_nodes, id) == 0) ++broker->second.behind;
      }
    }
    if (!may_on_topic(caller, AclOperation::kDescribe, name)) continue;
    ++survey.topics;
    survey.partitions += topic.partitions.size();
    if (!metadata::is_internal_topic(name)) continue;
    ++survey.internal_topics;
    survey.internal_partitions += topic.partitions.size();
  }
  for (auto& [id, one] : brokers) survey.brokers.push_back(std::move(one));
  return survey;
}

TopicSurvey topic_survey(broker::ShardBroker& shard, const Identity& identity, Page page, TopicKind kind) {
  const auto caller = broker::caller_of(shard, identity.user, identity.groups, identity.remote);
  const broker::ClusterView view = broker::view_of(shard);
  TopicSurvey survey;
  for (const auto& [name, topic] : view.cluster.topics()) {
    if (metadata::is_internal_topic(name) || !page.matches(name) ||
        !may_on_topic(caller, AclOperation::kDescribe, name))
      continue;
    const auto setting = [&, &configs = topic.configs, &topic_name = name](std::string_view key) {
      return may_on_topic(caller, AclOperation::kDescribeConfigs, topic_name)
                 ? metadata::topic_config_value(configs, key)
                 : "";
    };
    // Kafka Connect and Spring need no setting for their dead letters, only a customary name.
    const auto has_letters = [&, &topic_name = name] {
      return setting(metadata::kTakesDeadLetters) == "true" ||
             std::ranges::any_of(std::array{"dlq", "DLQ", "-dlt", ".DLT"},
                                 [&](const char* mark) { return topic_name.contains(mark); });
    };
    if (kind == TopicKind::kDeadLetters && !has_letters()) continue;
    if (kind == TopicKind::kWaiting && setting(metadata::kDeliveryTopic).empty() &&
        !metadata::is_queue(topic.configs))
      continue;
    if (!page.takes_next()) continue;
    TopicSurvey::Topic& one = survey.topics.emplace_back();
    one.name = name;
    one.partitions = static_cast<std::int32_t>(topic.partitions.size());
    one.replication_factor = topic.partitions.front().target().size();
    one.delivery_topic = setting(metadata::kDeliveryTopic);
    if (caller != nullptr)
      one.delivery_topic = broker::shown_setting(*caller, name, metadata::kDeliveryTopic, one.delivery_topic);
    for (const metadata::PartitionInfo& info : topic.partitions) {
      const auto partition = view.describe(0, info);
      if (partition.leader_id < 0) ++one.offline;
      if (partition.isr_nodes.size() < partition.replica_nodes.size()) ++one.behind;
    }
  }
  survey.total = page.total;
  return survey;
}

std::vector<std::string> rights_survey(const broker::CallerRef& caller, const std::string& topic,
                                       const std::string& group, const metadata::Topic* found) {
  using enum AclOperation;
  // A mirror's copy is read-only for everybody. Only a copy that has stopped takes new settings.
  const bool is_copy = found != nullptr && found->is_copy() && may_on_topic(caller, kDescribe, topic);
  const bool follows_source = is_copy && !found->copy->has_ended();
  const auto on_group = [&](AclOperation operation, const std::string& name) {
    return caller == nullptr || caller->may(operation, metadata::AclResource::kGroup, name);
  };
  const auto on_cluster = [&](AclOperation operation) {
    return caller == nullptr || caller->may_cluster(operation);
  };
  const std::pair<const char*, bool> changes[] = {
      {"create-topic", on_cluster(kCreate) || caller->may_any(kCreate, metadata::AclResource::kTopic)},
      {"create-schedule", caller == nullptr || caller->may_any(kWrite, metadata::AclResource::kTopic)},
      {"change-access", on_cluster(kAlter)},
      {"change-mirrors", on_cluster(kAlter)},
      {"send", !is_copy && may_on_topic(caller, kWrite, topic)},
      {"change-settings", !follows_source && may_on_topic(caller, kAlterConfigs, topic)},
      {"delete-topic", may_on_topic(caller, kDelete, topic)},
      {"purge", !is_copy && may_on_topic(caller, kDelete, topic)},
      {"cancel-waiting", !is_copy && may_on_topic(caller, kDelete, topic)},
      {"finish-letters",
       !is_copy && may_on_topic(caller, kRead, topic) && on_group(kRead, kafka::redrive_group(topic))},
      {"rewind", on_group(kRead, group)},
      {"delete-group", on_group(kDelete, group)}};
  std::vector<std::string> allowed;
  for (const auto& [name, may] : changes)
    if (may) allowed.emplace_back(name);
  return allowed;
}

bool has_any_right(const broker::Caller& caller) {
  using enum AclOperation;
  using enum metadata::AclResource;
  for (const auto operation :
       {kDescribe, kRead, kWrite, kCreate, kDelete, kAlter, kDescribeConfigs, kAlterConfigs})
    for (const auto resource : {kTopic, kGroup, kCluster, kTransactionalId})
      if (caller.may_any(operation, resource)) return true;
  return false;
}

}  // namespace

Task<ClusterSurvey> survey_cluster(Call& call) {
  return call.services.broker.ask<ClusterSurvey>(
      [identity = call.client->identity()](broker::Broker& broker, const Setter<ClusterSurvey>& set) {
        set(cluster_survey(broker.shard(0), identity));
      });
}

Task<ShownFindings> survey_health(Call& call) {
  return call.services.broker.ask<ShownFindings>(
      [identity = call.client->identity()](broker::Broker& broker, const Setter<ShownFindings>& set) {
        broker::ShardBroker& shard = broker.shard(0);
        broker::ask_health(shard, [&shard, identity, set](std::vector<broker::ReportedFinding> found) {
          set(broker::shown_findings(
              broker::worst_first(found),
              broker::caller_of(shard, identity.user, identity.groups, identity.remote)));
        });
      });
}

Task<TopicSurvey> survey_topics(Call& call, const Page& page, TopicKind kind) {
  return call.services.broker.ask<TopicSurvey>([identity = call.client->identity(), page, kind](
                                                   broker::Broker& broker, const Setter<TopicSurvey>& set) {
    set(topic_survey(broker.shard(0), identity, page, kind));
  });
}

Task<std::vector<broker::Readings>> survey_lags(Call& call, const std::vector<Group>& groups) {
  using Lags = std::vector<broker::Readings>;
  Lags all;
  for (const Group& group : groups) {
    broker::Readings& readings = all.emplace_back();
    for (const auto& [one, committed] : group.offsets)
      readings[one.topic].positions[one.partition] = {committed.offset, committed.lag};
    for (const Group::Member& member : group.members)
      for (const TopicPartition& one : member.partitions) readings[one.topic];
  }
  return call.services.broker.ask<Lags>([identity = call.client->identity(), all = std::move(all)](
                                            broker::Broker& broker, Setter<Lags> set) mutable {
    const auto caller = broker::caller_of(broker.shard(0), identity.user, identity.groups, identity.remote);
    for (broker::Readings& readings : all)
      std::erase_if(readings, [&](const auto& one) {
        return !may_on_topic(caller, AclOperation::kDescribe, one.first);
      });
    broker::find_lags(broker.shard(0), std::move(all), kLagPartitionsMax,
                      [set = std::move(set)](Lags found) { set(std::move(found)); });
  });
}

Task<std::vector<std::string>> survey_rights(Call& call, std::string topic, std::string group) {
  using Names = std::vector<std::string>;
  return call.services.broker.ask<Names>(
      [identity = call.client->identity(), topic = std::move(topic), group = std::move(group)](
          broker::Broker& broker, const Setter<Names>& set) {
        set(rights_survey(broker::caller_of(broker.shard(0), identity.user, identity.groups, identity.remote),
                          topic, group, broker.shard(0).cluster().topic(topic)));
      });
}

Task<bool> survey_any_right(Call& call) {
  return call.services.broker.ask<bool>([identity = call.client->identity()](broker::Broker& broker,
                                                                             const Setter<bool>& set) {
    const auto caller = broker::caller_of(broker.shard(0), identity.user, identity.groups, identity.remote);
    set(caller == nullptr || has_any_right(*caller));
  });
}

}  // namespace kontiki::gateway
