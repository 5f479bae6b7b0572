// Where the messages of tiered topics lie, for the commands and the HTTP API alike. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/client.h"

#include <boost/json/object.hpp>

#include <cstdint>
#include <map>
#include <vector>

namespace kontiki::kafka_client {

// These are the leader's figures of one partition. Each is -1 if it is not known.
struct TierFigures {
  std::int64_t local_bytes = -1;
  std::int64_t bucket_bytes = -1;
  // The committed messages that no object has yet, and the time for which the oldest of them has waited.
  std::int64_t lag_messages = -1;
  std::int64_t lag_ms = -1;
};
using TiersFigures = std::map<TopicPartition, TierFigures>;

// The result has each partition. Nothing is known of one whose leader does not answer, or if the user may not describe the cluster.
Task<TiersFigures> tier_figures(Client& client, const std::vector<TopicPartition>& partitions);

// Adds the fields bucket_bytes, upload_lag_messages and upload_lag_ms.
void add_tier_json(const TierFigures& figures, boost::json::object& into);

}  // namespace kontiki::kafka_client
