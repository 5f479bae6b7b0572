// SchemaLoad: clients register and delete a few schemas under a few subjects, at several brokers at once, while the faults
// strike. No id or version may ever name two schemas, and each broker must know an id that was given. Owned by the Run.
#pragma once

#include "kafka/messages/schemas.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"
#include "sim/cluster/broker_cluster.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::sim {

class SchemaLoad {
 public:
  SchemaLoad(Simulation& sim, Watch& watch, SimNode& host, std::vector<env::Address> bootstrap,
             std::uint64_t seed);

  void operate_until(std::int64_t end_us);
  void audit(const metadata::Cluster& cluster);

 private:
  void change(const std::string& subject, const kafka::ReadSchemasResponse& read);
  void registered(const SchemaVersion& version, const Uuid& guid);
  void seen(const SchemaVersion& version, const Uuid& guid);

  Simulation& sim_;
  Watch& watch_;
  KafkaClient client_;
  std::int64_t end_us_ = 0;
  std::map<std::int32_t, Uuid> guids_;                                // by id
  std::map<std::pair<std::string, std::int32_t>, std::int32_t> ids_;  // by subject and version
  std::map<Uuid, std::set<std::int32_t>>
      offered_after_;                  // the last versions of the steady subject with which each was offered
  std::set<std::int32_t> steady_ids_;  // acknowledged, and never deleted
};

}  // namespace kontiki::sim
