// The rules of tiered topics, and the parts of a Cluster that follow them.
#include "metadata/tiering.h"

#include "base/limits.h"
#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/replay_levels.h"
#include "metadata/result_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace kontiki::metadata {
namespace {

// It does without the table of settings, which differs between versions.
std::string_view stored_or(const Configs& configs, std::string_view name, std::string_view otherwise) {
  const auto at = configs.find(std::string(name));
  return at == configs.end() ? otherwise : std::string_view(at->second);
}

// The result follows "cannot". It is empty for a plain log.
std::string_view use_that_needs_local_records(const Configs& configs) {
  if (is_queue(configs)) return "be a queue";
  if (takes_results(configs)) return "keep the results of a queue";
  if (stored_or(configs, "cleanup.policy", "").contains("compact")) return "be compacted";
  if (!stored_or(configs, "delivery.topic", "").empty()) return "have a delivery.topic";
  if (stored_or(configs, "retention.finished.ms", "-1") != "-1") return "have retention.finished.ms";
  if (stored_or(configs, "retention.unfinished", "") == "true") return "have retention.unfinished";
  if (stored_or(configs, "retention.unfinished",
                stored_or(configs, "errors.deadletterqueue.group.enable", "")) == "true")
    return "keep open dead letters";
  return {};
}

}  // namespace

std::vector<TopicConfig> tiering_configs() {
  constexpr std::int64_t kLargest = std::numeric_limits<std::int64_t>::max();
  return {
      {.name = kLocalRetentionBytes,
       .type = ConfigType::kLong,
       .default_value = "-2",
       .documentation =
           "A tiered topic deletes uploaded segments from a broker's disk when a partition has more than "
           "this there. -2 and -1: as retention.bytes.",
       .min = -2,
       .max = kLargest},
      {.name = kLocalRetentionMs,
       .type = ConfigType::kLong,
       .default_value = "-2",
       .documentation =
           "A tiered topic deletes an uploaded segment from a broker's disk when its newest record is "
           "older than this. -2 and -1: as retention.ms.",
       .min = -2,
       .max = kLargest},
      {.name = kRemoteStorage,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation =
           "Whether the topic is tiered: its records go into the bucket of `kontiki server --bucket`. "
           "It cannot be turned off."},
  };
}

bool is_tiered(const Configs& configs) {
  return stored_or(configs, kRemoteStorage, "") == "true";
}

std::optional<std::string> check_tiering(const Configs& before, const Configs& after) {
  if (is_tiered(before) && !is_tiered(after))
    return fmt::format(
        "{} cannot be turned off or reset, because only the bucket may have the topic's old "
        "records. Copy them into another topic, and delete this one.",
        kRemoteStorage);
  if (!is_tiered(after)) return std::nullopt;
  const std::string_view use = use_that_needs_local_records(after);
  if (use.empty()) return std::nullopt;
  return fmt::format(
      "A topic with {}=true cannot {}, because the brokers need those records on their own "
      "disks. Only plain logs can be tiered.",
      kRemoteStorage, use);
}

bool Cluster::has_tiered_topics() const {
  return std::ranges::any_of(topics_, [](const auto& one) { return is_tiered(one.second.configs); });
}

bool Cluster::allows_tiering(const Configs& before, const Configs& after) const {
  return (level_ >= kLevelOfTiering || !is_tiered(after)) && !check_tiering(before, after);
}

Error Cluster::check_command(const NameBucket& command) const {
  if (level_ < kLevelOfTiering || command.address.empty() ||
      command.address.size() > limits::kMetadataTextBytesMax)
    return Error::kInvalidRequest;
  if (!tiering_.bucket.empty())
    return tiering_.bucket == command.address ? Error::kNone : Error::kNotAsExpected;
  return has_tiered_topics() ? Error::kNone : Error::kUnknownTopic;
}

void Cluster::execute(const NameBucket& command, ApplyResult&) {
  tiering_.bucket = command.address;
}

Error Cluster::check_command(const ForgetTombstone& command) const {
  return tiering_.tombstones.contains(command.id) ? Error::kNone : Error::kUnknownTopic;
}

void Cluster::execute(const ForgetTombstone& command, ApplyResult&) {
  tiering_.tombstones.erase(command.id);
  if (tiering_.tombstones.empty() && !has_tiered_topics()) tiering_.bucket.clear();
}

// No broker uploads before the bucket is named.
bool Cluster::leaves_tombstone(const Topic& deleted) const {
  return !tiering_.bucket.empty() && is_tiered(deleted.configs);
}

bool Cluster::read_tiering(ByteReader& in) {
  if (!read_fields(in, MetadataFields{}, tiering_.bucket, tiering_.tombstones)) return false;
  return std::ranges::all_of(tiering_.tombstones, [this](const auto& one) {
    return is_valid_topic_name(one.second) && !names_.contains(one.first);
  });
}

}  // namespace kontiki::metadata
