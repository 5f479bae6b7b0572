// MetadataFields: how the nouns of the metadata stand in commands and snapshots. A format for base/fields.h, private to
// metadata. docs/format/metadata-snapshot.md has the bytes.
#pragma once

#include "base/fields.h"
#include "metadata/cluster.h"

#include <utility>
#include <vector>

namespace kontiki::metadata {

struct MetadataFields {
  // Without its external endpoint: that stands apart, since older programs do not know it.
  void fields(auto& io, Is<Node> auto& self) const {
    io(self.id, self.incarnation, self.host, self.port, self.peer_address, self.seed_slot, self.rack,
       self.first_log_id);
  }
  void fields(auto& io, Is<Endpoint> auto& self) const { io(self.host, self.port); }
  void fields(auto& io, Is<KeptSeed> auto& self) const { io(self.address, self.broker); }
  void fields(auto& io, Is<RetiredFolder> auto& self) const { io(self.folder, self.is_removed); }

  // Copies and the fields of healing stand apart, too.
  void fields(auto& io, Is<Topic> auto& self) const { io(self.id, self.name, self.configs, self.partitions); }
  void fields(auto& io, SharedList<PartitionInfo>& self) const {  // the writer takes it as any list
    std::vector<PartitionInfo> partitions;
    io(partitions);
    self = SharedList(std::move(partitions));
  }
  void fields(auto& io, Is<PartitionInfo> auto& self) const {
    io(self.log_id, self.replicas, self.founders, self.memberships, self.reassignments, self.term,
       self.reassignment);
  }
  void fields(auto& io, Is<Membership> auto& self) const { io(self.node, self.since, self.term); }
  void fields(auto& io, Is<Reassignment> auto& self) const { io(self.before, self.target); }
  void fields(auto& io, Is<GroupSubscription> auto& self) const { io(self.partitions, self.since_ms); }
  void fields(auto& io, Is<Outcome> auto& self) const {
    io(self.error, self.topic_id, self.producer_ids.first, self.producer_ids.count);
  }

  void fields(auto& io, Is<ScramCredential> auto& self) const {
    io(self.iterations, self.salt, self.stored_key, self.server_key);
  }
  void fields(auto& io, Is<AccessKey> auto& self) const { io(self.user, self.secret, self.created_ms); }
  void fields(auto& io, Is<Acl> auto& self) const {
    io(self.principal, self.resource, self.name, self.is_prefix, self.host, self.operation, self.allows);
  }
  void fields(auto& io, Is<QuotaEntity> auto& self) const { io(self.user, self.client_id); }

  void fields(auto& io, Is<Mirror> auto& self) const {
    io(self.id, self.from, self.topics, self.secret, self.source_cluster_id, self.refusal,
       self.bytes_per_second, self.created_ms, self.attempt, self.phase);
    io.require(self.phase <= MirrorPhase::kPromoted);
  }
  void fields(auto& io, Is<Copy> auto& self) const {
    io(self.mirror, self.source_id, self.is_promoted, self.stop, self.stop_reason);
  }
  void fields(auto& io, Is<Schedule> auto& self) const {
    io(self.name, self.id, self.partition, self.cron, self.zone, self.every_ms, self.value, self.created_ms,
       self.since_ms, self.is_paused);
  }
};

}  // namespace kontiki::metadata
