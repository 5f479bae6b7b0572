// Cluster::snapshot and restore. Format: docs/format/metadata-snapshot.md.
#include "base/bytes_io.h"
#include "base/limits.h"
#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/schemas/registry.h"

#include <algorithm>

namespace kontiki::metadata {
namespace {

constexpr std::uint32_t kMagic = 0x534D504B;  // "KPMS"
// Who raises it has to go on reading the one before: what cannot be read passes for damaged and is set aside,
// on every broker. (Version 1 stands only in stores of a format that is refused before.) Each is written only
// where there is something that the one before does not know, since older programs read that.
constexpr std::uint16_t kVersionMin = 2;
constexpr std::uint16_t kVersionOfUsers = 3;  // and of external endpoints
constexpr std::uint16_t kVersionOfAcls = 4;
constexpr std::uint16_t kVersionOfLevels = 5;  // and of the settings of share groups
constexpr std::uint16_t kVersionOfBrokerConfigs = 6;
constexpr std::uint16_t kVersionOfHolds = 7;  // and of deleted groups
constexpr std::uint16_t kVersionOfAccessKeys = 8;
constexpr std::uint16_t kVersionOfQuotas = 9;
constexpr std::uint16_t kVersionOfHealing = 10;  // and of kept seeds
constexpr std::uint16_t kVersionOfMirrors = 11;  // and of schedules
constexpr std::uint16_t kVersionOfLevel9 = 12;
constexpr std::uint16_t kVersionOfTopicHistory = 13;
constexpr std::uint16_t kVersionOfTiering = 14;
constexpr std::uint16_t kVersionOfLevel13 = 15;
constexpr std::uint16_t kVersionMax = kVersionOfLevel13;

// What a reassignment ends in must be a partition too.
bool is_sound(const PartitionInfo& partition) {
  if (partition.replicas.empty() || partition.founders.empty()) return false;
  if (!partition.reassignment) return true;
  const auto& [before, target, mover] = *partition.reassignment;
  const auto is_replica = [&](NodeId node) { return has(partition.replicas, node); };
  return !before.empty() && !target.empty() && std::all_of(target.begin(), target.end(), is_replica) &&
         std::all_of(before.begin(), before.end(), is_replica);
}

}  // namespace

std::uint16_t Cluster::needed_version() const {
  if (schedules_.has_details()) return kVersionOfLevel13;
  if (!tiering_.bucket.empty()) return kVersionOfTiering;
  if (has_topic_history()) return kVersionOfTopicHistory;
  if (!registry().is_blank()) return kVersionOfLevel9;
  if (!schedules_.skipping().empty()) return kVersionOfLevel9;
  if (has_mirror_selections()) return kVersionOfLevel9;
  if (!lineages().empty()) return kVersionOfLevel9;
  if (has_mirror_state() || !schedules_.all().empty()) return kVersionOfMirrors;
  if (!seeds().empty() || has_healing_state()) return kVersionOfHealing;
  if (!quotas().empty()) return kVersionOfQuotas;
  if (!access_keys().empty()) return kVersionOfAccessKeys;
  if (subscriptions_.size() > 0 || !group_configs_.deleted().empty()) return kVersionOfHolds;
  if (!broker_configs_.empty()) return kVersionOfBrokerConfigs;
  if (level_ > 0) return kVersionOfLevels;
  if (acls_.size() > 0) return kVersionOfAcls;
  const bool has_external =
      std::ranges::any_of(nodes_, [](const auto& one) { return one.second.external.has_value(); });
  return has_external || !users().empty() ? kVersionOfUsers : kVersionMin;
}

Slice Cluster::snapshot() const {
  ByteWriter out = begin_saved_state(kMagic, needed_version());
  write_state(out);
  return end_saved_state(std::move(out));
}

void Cluster::write_state(ByteWriter& out) const {
  const std::uint16_t version = needed_version();
  FieldWriter writer(out, MetadataFields{});
  writer(applied_, cluster_id_, next_log_id_, next_producer_id_);
  writer.keyed(nodes_, &Node::id);
  writer.keyed(topics_, &Topic::name);
  outcomes_.write(out);
  if (version < kVersionOfUsers) return;
  writer(users());
  for (const auto& [id, node] : nodes_) writer(node.external);
  if (version < kVersionOfAcls) return;
  std::vector<Acl> acls;
  acls_.for_each([&](const Acl& acl) { acls.push_back(acl); });
  writer(acls);
  if (version >= kVersionOfLevels) writer(level_, group_configs());
  if (version >= kVersionOfBrokerConfigs) writer(broker_configs_);
  if (version >= kVersionOfHolds) subscriptions_.write(out);
  if (version >= kVersionOfHolds) writer(group_configs_.deleted());
  if (version >= kVersionOfAccessKeys) writer(access_keys());
  if (version >= kVersionOfQuotas) writer(quotas());
  if (version >= kVersionOfHealing) write_healing(out);
  if (version >= kVersionOfHealing) writer(seeds(), retired_folders());
  if (version >= kVersionOfMirrors) write_mirrors(out);
  if (version >= kVersionOfMirrors) schedules_.write(out);
  if (version >= kVersionOfLevel9) schedules_.write_skipping(out);
  if (version >= kVersionOfLevel9) write_mirror_selections(out);
  if (version >= kVersionOfLevel9) writer(lineages());
  if (version >= kVersionOfLevel9) registry().write(out);
  if (version >= kVersionOfTopicHistory) write_topic_history(out);
  if (version >= kVersionOfTiering) writer(tiering_.bucket, tiering_.tombstones);
  if (version >= kVersionOfLevel13) schedules_.write_details(out);
}

Result<void, RestoreError> Cluster::restore(Bytes snapshot) {
  auto saved = open_saved_state(snapshot, kMagic, kVersionMax);
  if (!saved) return unexpected(saved.error());
  Cluster restored;
  if (saved->version < kVersionMin || !restored.read_state(saved->in, saved->version))
    return unexpected(RestoreError::kDamaged);
  if (restored.level_ > kLevelMax) return unexpected(RestoreError::kNewer);
  *this = std::move(restored);
  return {};
}

bool Cluster::read_state(ByteReader& in, std::uint16_t version) {
  return read_fields(in, MetadataFields{}, applied_, cluster_id_, next_log_id_, next_producer_id_) &&
         read_nodes(in) && read_topics(in) && outcomes_.read(in) &&
         (version < kVersionOfUsers || read_users_and_endpoints(in)) &&
         (version < kVersionOfAcls || read_rules(in)) &&
         (version < kVersionOfLevels || read_level_and_group_configs(in)) &&
         (version < kVersionOfBrokerConfigs || read_broker_configs(in)) &&
         (version < kVersionOfHolds || read_holds(in)) &&
         (version < kVersionOfAccessKeys || users_.read_access_keys(in)) &&
         (version < kVersionOfQuotas || quotas_.read(in)) &&
         (version < kVersionOfHealing || (read_healing(in) && seeds_.read(in, nodes_))) &&
         (version < kVersionOfMirrors || read_mirrors(in)) &&
         (version < kVersionOfMirrors || read_schedules(in)) &&
         (version < kVersionOfLevel9 || schedules_.read_skipping(in)) &&
         (version < kVersionOfLevel9 || read_mirror_selections(in)) &&
         (version < kVersionOfLevel9 || read_lineages(in)) &&
         (version < kVersionOfLevel9 || registry_.edit().read(in)) &&
         (version < kVersionOfTopicHistory || read_topic_history(in)) &&
         (version < kVersionOfTiering || read_tiering(in)) &&
         (version < kVersionOfLevel13 || schedules_.read_details(in)) &&
         (version < kVersionOfBrokerConfigs || version == needed_version()) && in.at_end() &&
         next_producer_id_ >= ProducerId(0);
}

bool Cluster::read_nodes(ByteReader& in) {
  FieldReader(in, MetadataFields{}).keyed(nodes_, &Node::id);
  return in.ok() && (nodes_.empty() || nodes_.begin()->first >= NodeId(0));
}

bool Cluster::read_topics(ByteReader& in) {
  FieldReader(in, MetadataFields{}).keyed(topics_, &Topic::name);
  for (const auto& [name, topic] : topics_) {
    if (!is_valid_topic_name(topic.name) || topic.partitions.empty()) return false;
    if (names_.contains(topic.id) || collisions_.contains(collision_key(topic.name))) return false;
    std::int32_t number = 0;
    for (const PartitionInfo& partition : topic.partitions) {
      if (!is_sound(partition) || partition.log_id == kMetadataLog || partition.log_id >= next_log_id_)
        return false;
      if (places_.find(partition.log_id)) return false;
      places_.add(partition.log_id, 1, {topic.id, number++});
      count_replicas(partition, 1);
      if (partition.reassignment) reassigning_.insert(partition.log_id);
    }
    index_names(topic);
  }
  return in.ok();
}

bool Cluster::read_users_and_endpoints(ByteReader& in) {
  if (!users_.read(in)) return false;
  FieldReader reader(in, MetadataFields{});
  for (auto& [id, node] : nodes_) reader(node.external);
  return in.ok();
}

bool Cluster::read_rules(ByteReader& in) {
  return FieldReader(in, MetadataFields{}).each<Acl>([this](const Acl& acl) { return acls_.add(acl); });
}

bool Cluster::read_level_and_group_configs(ByteReader& in) {
  return read_fields(in, MetadataFields{}, level_) && level_ > 0 && group_configs_.read(in, links_);
}

bool Cluster::read_holds(ByteReader& in) {
  const auto is_topic = [this](const TopicId& id) { return names_.contains(id); };
  return subscriptions_.read(in, is_topic) && group_configs_.read_deleted(in);
}

bool Cluster::read_broker_configs(ByteReader& in) {
  if (!read_fields(in, MetadataFields{}, broker_configs_)) return false;
  return std::ranges::all_of(broker_configs_, [this](const auto& broker) {
    return (broker.first == kAllBrokers || nodes_.contains(broker.first)) && !broker.second.empty();
  });
}

}  // namespace kontiki::metadata
