// BrokerOptions: the settings of a broker, as checked values. The composition root builds them. Each shard has a copy, in
// which only the settings of live_settings.h change.
#pragma once

#include "base/limits.h"
#include "base/log.h"
#include "broker/shard/access_options.h"
#include "env/network.h"
#include "group/coordinator.h"
#include "metadata/levels.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/types.h"
#include "model/ids.h"
#include "model/scram_credential.h"
#include "multiraft/options.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::env {
class ObjectStore;
}

namespace kontiki::broker {

// Of the whole broker where nothing else is said. Names in brackets are Kafka's.
struct BrokerLimits {
  std::size_t connections_max = 10'000;  // (max.connections); further ones are closed at once
  std::size_t connections_per_host_max =
      std::numeric_limits<std::int32_t>::max();        // (max.connections.per.ip)
  std::int64_t connection_idle_us = 600'000'000;       // (connections.max.idle.ms)
  std::size_t connection_unsent_bytes_max = 8u << 20;  // reading stops above, and goes on below half of it
  std::size_t request_size_max = limits::kRequestBytesMax;  // (socket.request.max.bytes); above, the end
  // The memory that one request may take. Above it, Produce gets MESSAGE_TOO_LARGE and other requests end their
  // connection. A Produce request counts twice its size.
  std::size_t request_memory_max = std::numeric_limits<std::size_t>::max();
  // (queued.max.request.bytes) What requests may take in memory. Each shard has its part; reading of large
  // requests stops above, of small ones a quarter later.
  std::size_t request_bytes_max = 512u << 20;
  std::size_t answer_bytes_max = 512u << 20;      // likewise, of large answers that clients have yet to take
  std::size_t compaction_bytes_max = 128u << 20;  // (log.cleaner.dedupe.buffer.size) for the keys of logs
  std::size_t state_bytes_max = 1u << 30;         // see replicas/state_budget.h
  std::int64_t producer_id_expiration_ms = 86'400'000;  // (producer.id.expiration.ms)
  // (transaction.max.timeout.ms) A producer that asks for more is refused.
  std::int32_t transaction_timeout_ms_max = limits::kTransactionTimeoutMsMax;
  std::int16_t first_transaction_epoch = 0;  // of a new transactional id; tests begin near the overflow
  std::size_t produce_queue_bytes_max = 32u << 20;  // per partition, while the group takes no more
  std::size_t fetch_waiters_max = 10'000;           // per shard; a fetch beyond is answered at once
  // Of all fetches under way on a shard, about 620 bytes each; a fetch beyond is answered at once.
  std::size_t fetch_partitions_max = 2 * limits::kFetchSessionPartitionsMax;
  std::int64_t fetch_wait_us_max = 60'000'000;            // a fetch that asks for more waits this long
  std::size_t fetch_response_bytes_max = 64u << 20;       // whatever the client asks for
  std::size_t decompressed_bytes_max = 16u << 20;         // of one batch, to look into it
  std::size_t decompressed_bytes_per_second = 64u << 20;  // per shard, for all of them
  std::size_t waiting_jobs_in_memory = 16'384;            // as share::PagerBudget::jobs
  std::int64_t page_ahead_ms = 500;                       // as share::PagerBudget::ahead_ms
  std::int64_t folder_age_us = 60'000'000;  // after which the data folder is older: folder_age.h
};

inline constexpr std::int32_t kReplicationFactorMax = 100;
inline constexpr std::int64_t kNoThrottle = std::numeric_limits<std::int64_t>::max();

using GivenUsers = std::map<std::string, ScramCredentials, std::less<>>;

enum class Balance : std::uint8_t {
  kAuto,
  kFalse,
  kTrue
};  // kAuto: only in a cluster that knows all its pins

// The values of log.cleanup.policy, in the order of its row in live_settings.cc.
enum class CleanupPolicy : std::uint8_t { kDelete, kCompact, kCompactAndDelete, kNone };

struct TierOptions {
  // It is null without --bucket.
  env::ObjectStore* store = nullptr;
  // All shards share this memory for downloads.
  std::size_t cache_bytes = 256u << 20;
  std::int64_t upload_every_ms = 3'600'000;
  std::size_t object_bytes = 32u << 20;
};

struct BrokerOptions {
  NodeId node_id{1};
  std::string data_dir;                    // exists and belongs to this process
  env::Address kafka;                      // clients connect here; port 0 lets the system choose
  std::optional<env::Address> advertised;  // what clients are told; none = `kafka` with the real port
  // A second address for clients, from another network: they are told the brokers' addresses there. None:
  // there is no such network.
  std::optional<env::Address> external;
  std::optional<env::Address> external_advertised;  // none = `external` with the real port
  env::Address peer;                                // where the other brokers come
  // The peer addresses of the founders. Once the cluster has a roster, those of any of its brokers will do. Not empty.
  std::vector<env::Address> seeds;
  bool is_alone = false;  // no other broker will ever come: `peer` is not opened
  std::string rack;

  // If set, clients have to log in: as one of these, or of the users that the cluster knows. Later ones may take
  // the place of these: ShardContext::given_users().
  std::optional<GivenUsers> users;
  bool only_external_log_in = false;  // clients of the main address need not
  // Those that the cluster knows may do what its rules allow them, and nothing else. Those of `users`, and
  // clients that need not log in, may do everything.
  bool acls = false;
  AccessOptions access;

  bool accept_old_copy = false;  // go on with a data folder that has forgotten something: folder_age.h
  bool rejoin = false;           // a folder that was removed from the cluster joins it again

  bool auto_create_topics = true;
  std::int32_t default_partitions = 1;
  std::int32_t default_replication_factor = 0;  // 0: see replication_factor()
  metadata::TopicSettings topic_defaults;       // only the fields that live_settings.cc names are used
  metadata::GroupDefaults group_defaults;       // of share groups
  CleanupPolicy default_cleanup_policy = CleanupPolicy::kDelete;
  std::int32_t default_min_insync_replicas = 1;

  // Bytes per second; Kafka's tools set them for a reassignment.
  std::int64_t leader_throttle = kNoThrottle;
  std::int64_t follower_throttle = kNoThrottle;

  // Those of the metadata's leader count.
  std::int64_t heal_after_ms = 900'000;  // 0: it moves nothing
  Balance balance = Balance::kAuto;

  // The write-ahead log and the kept files lose the bytes of a deleted message within this time.
  std::int64_t erase_within_ms = 3'600'000;
  // The files that `kontiki recover` has set aside go after this time. 0 keeps them.
  std::int64_t keep_recovered_ms = 0;
  std::int64_t scrub_every_ms = 7 * 86'400'000LL;  // 0: never
  std::int64_t scrub_bytes_per_second = 64 << 20;  // at most, all shards together

  std::size_t metrics_topics_max = 500;
  std::size_t metrics_groups_max = 1000;
  LogLevel log_level = LogLevel::kInfo;
  void (*set_log_level)(LogLevel) = nullptr;  // called on shard 0

  // The settings of the process that all brokers must share, by the names of their flags. Other brokers and the health
  // show them, so none may have a secret.
  std::map<std::string, std::string> shared_flags;

  // Live settings that a flag or the environment sets. They win over the values that the cluster stores.
  std::set<std::string, std::less<>> pinned;
  // The settings that a flag, the environment or the file sets. A live setting has its name in live_settings.h.
  std::set<std::string, std::less<>> given_settings;
  // Live settings whose value comes from the cluster, stored for this broker or for metadata::kAllBrokers.
  std::map<std::string, NodeId, std::less<>> stored_for;
  // The process has file descriptors for so many connections.
  std::size_t connections_possible = std::numeric_limits<std::size_t>::max();

  std::int32_t coordinators = 16;            // that consumer groups are spread over, once there is one
  std::int32_t coordinator_replication = 0;  // 0: see replication_factor()
  group::Config groups;

  // The log of the metadata and of each coordinator, for members that are a little behind; who is further
  // behind gets a snapshot.
  std::size_t state_log_bytes = 64u << 20;

  // The highest feature level that this broker offers.
  std::uint32_t known_level = metadata::kLevelMax;

  std::uint64_t seed = 1;  // of every choice by chance; the broker mixes in its id and the time of its start
  BrokerLimits limits;
  TierOptions tier;
  // Timing and sizes of the raft side. Broker::start fills in who this node is, its peers, folder and seed.
  multiraft::NodeOptions node;

  // Clients may add, list and delete access rules.
  bool keeps_acls() const { return acls || access.prepares_acls; }
  bool must_log_in(metadata::Listener listener) const {
    return users && (!only_external_log_in || listener == metadata::Listener::kExternal);
  }
  // Of a partition, unless its topic says: what was `chosen`, else three if the cluster has so many brokers,
  // else as many as there are seeds. Two of one seed and another broker would stop when either of them does.
  std::int32_t replication_factor(std::int32_t chosen, std::size_t brokers, std::size_t founders = 0) const {
    if (chosen > 0) return chosen;
    if (founders == 0) founders = seeds.size();  // the metadata does not know them yet
    return std::max(founders, brokers) < 3 ? static_cast<std::int32_t>(founders) : 3;
  }
};

}  // namespace kontiki::broker
