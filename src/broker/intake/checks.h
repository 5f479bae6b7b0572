// The checks of an arriving batch. Each is a pure function in a file of its name, and has a row in checks.cc. It
// returns a refusal, or adds to the facts. See docs/design/paths.md.
#pragma once

#include "broker/intake/check_list.h"
#include "broker/intake/open_batch.h"
#include "broker/intake/refusal.h"
#include "broker/intake/unique_batch.h"
#include "broker/shard/options.h"
#include "metadata/cluster.h"
#include "partition/partition.h"

#include <cstdint>
#include <optional>
#include <span>

namespace kontiki::broker::intake {

// Where and when a batch arrives. Checks only read it.
struct Arrival {
  Origin origin;
  LogId id;
  const partition::Partition& partition;
  const metadata::QueueSettings& queue;
  const metadata::Cluster& cluster;
  Offset log_start;
  std::int64_t now_ms;
  std::span<const storage::LostEntries> lost = {};  // no broker has a sound copy of them
  StateRoom room = {};
  CleanupPolicy default_policy = CleanupPolicy::kDelete;
  std::string_view topic = {};
};

UniqueRule unique_rule(const Arrival& arrival);

// The results of the checks, for later checks and for the rewriting.
struct Facts {
  std::optional<RecordBatchView::Times> times = {};  // none: not known, or no record has a timestamp
  std::optional<bool> has_time_headers = {};         // none: the topic obeys no such header
  bool lacks_ids = false;                  // no record has a token, or a header for JobIds; false: not known
  std::int32_t relative_delays = 0;        // jobs whose delay counts from their arrival
  std::optional<UniqueBatch> unique = {};  // none: no ids, tokens or repeats
  bool has_batch_headers = false;
  bool has_call_headers = false;
  bool has_priority_headers = false;
  bool has_unique_id_headers = false;
  std::int64_t most_own_tries = 0;
  bool turns_on_batches = false;  // by settings_first
  // It announces the members and followers among the stored jobs.
  std::optional<partition::JoinJobBatches> joins = {};
  // The batch may be stored only after this change of the topic. It is checked anew then. An empty change only waits.
  std::optional<metadata::SetTopicConfigs> settings_first = {};
  std::optional<std::uint64_t> missed_schemas = {};  // a digest of the ids that the subject lacks
};

using CheckFunction = std::optional<Refusal>(const OpenBatch& batch, const Arrival& arrival, Facts& facts);
CheckFunction check_structure;
CheckFunction check_timestamps;
CheckFunction check_keys;
CheckFunction check_delays;
CheckFunction check_priorities;
CheckFunction check_target;
CheckFunction check_schemas;
CheckFunction check_children;
CheckFunction check_partitions;
CheckFunction check_ids;
CheckFunction check_features;
CheckFunction check_job_batches;

struct Check {
  enum class Batches : std::uint8_t {
    kCompressed,  // of producers. Partition::admit does the same for the others, in the pass that it makes anyway
    kProduced,
    kAll,  // also moved ones
  };
  CheckFunction* run;
  bool (*is_needed)(const metadata::TopicSettings& topic);
  Batches batches;
  UnderLoad under_load;
};
std::span<const Check> all_checks();  // in the order in which they run

// Adds check_ids for a batch of published events. The gateway sends them uncompressed, and each has a routed token. So
// only the first record is read.
CheckList checks_of_batch(CheckList of_topic, const RecordBatchView& batch);
// Adds check_partitions for the topic of an ordered subscription, since the topic's settings do not show one.
CheckList with_key_places(CheckList checks, const metadata::Cluster& cluster, LogId partition);

}  // namespace kontiki::broker::intake
