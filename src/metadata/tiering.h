// Tiered topics in the metadata: their settings, the rules for them, the cluster's bucket, and the deleted topics whose
// objects may still exist. Values, and pure functions. See docs/design/storage.md.
#pragma once

#include "metadata/settings/config_row.h"
#include "metadata/types.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

inline constexpr std::string_view kRemoteStorage = "remote.storage.enable";
inline constexpr std::string_view kLocalRetentionMs = "local.retention.ms";
inline constexpr std::string_view kLocalRetentionBytes = "local.retention.bytes";

std::vector<TopicConfig> tiering_configs();
bool is_tiered(const Configs& configs);
// A sentence for the user, unless a topic may go from one set of settings to the other. A new topic has none before.
// It also decides the outcome of a log entry, so another rule needs another feature level.
std::optional<std::string> check_tiering(const Configs& before, const Configs& after);

// The cluster keeps its objects at this address. It is refused if the cluster has another one, or no tiered topic.
struct NameBucket {
  std::string address;
  friend bool operator==(const NameBucket&, const NameBucket&) = default;
};

// The folder of this deleted topic is empty for good.
struct ForgetTombstone {
  TopicId id;
  friend bool operator==(const ForgetTombstone&, const ForgetTombstone&) = default;
};

struct Tiering {
  // Above this, the deletion of a tiered topic is refused.
  static constexpr std::size_t kTombstonesMax = 100'000;

  // It is empty until a broker has reached the bucket for a tiered topic, and again once no topic or tombstone needs it.
  std::string bucket;
  // The names of deleted tiered topics. Invariant: there is none without a bucket.
  std::map<TopicId, std::string> tombstones;

  friend bool operator==(const Tiering&, const Tiering&) = default;
};

}  // namespace kontiki::metadata
