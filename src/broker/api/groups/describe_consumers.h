// The common part of ConsumerGroupDescribe and ShareGroupDescribe: groups whose coordinator assigns.
#pragma once

#include "broker/api/groups/describe_run.h"

#include <string>
#include <string_view>
#include <utility>

namespace kontiki::broker {

template <class Assignment>
void show_partitions(const metadata::Cluster& cluster, group::Partitions& partitions, Assignment& shown) {
  for (auto& [id, numbers] : partitions)
    if (const metadata::Topic* topic = cluster.topic(id))
      shown.topic_partitions.push_back({id, topic->name, std::move(numbers)});
}

// Fills the fields that both responses have, with one member for each of description.consumers. `other_kind`
// is empty for a group of the kind that was asked for, and the message of the refusal otherwise.
template <class Shown>
Shown show_consumers(const metadata::Cluster& cluster, std::string name, group::GroupDescription& description,
                     std::string_view other_kind) {
  Shown shown;
  shown.group_id = std::move(name);
  const bool is_other = description.error == group::Error::kNone && !other_kind.empty();
  shown.error_code = code_of(is_other ? group::Error::kGroupIdNotFound : description.error);
  if (shown.error_code == kafka::ErrorCode::kGroupIdNotFound)
    shown.error_message = std::string(is_other ? other_kind : "There is no such group.");
  if (shown.error_code != kafka::ErrorCode::kNone) return shown;
  shown.group_state = group::to_string(description.state);
  shown.group_epoch = shown.assignment_epoch = description.generation;
  shown.assignor_name = std::move(description.protocol_name);
  for (group::Consumer& consumer : description.consumers) {
    auto& member = shown.members.emplace_back();
    member.member_id = std::move(consumer.id);
    if (!consumer.rack_id.empty()) member.rack_id = std::move(consumer.rack_id);
    member.member_epoch = consumer.epoch;
    member.client_id = std::move(consumer.client_id);
    member.client_host = std::move(consumer.client_host);
    member.subscribed_topic_names.assign(consumer.topics.begin(), consumer.topics.end());
    show_partitions(cluster, consumer.assigned, member.assignment);
  }
  return shown;
}

}  // namespace kontiki::broker
