// KeyPlaces: in which partition a key may stand, in an ordered queue or in the topic of an ordered subscription. It points
// into the cluster's metadata, and lives for one call. Pure. See docs/design/paths.md.
#pragma once

#include "base/slice.h"
#include "metadata/cluster.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker::intake {

// A key that is about to be moved, and the place that its producer chose.
struct KeyAtSource {
  std::string key;
  const metadata::Topic* topic;
  std::int32_t partition;
};

class KeyPlaces {
 public:
  // None if the topic takes a key in any partition.
  static std::optional<KeyPlaces> of(const metadata::Cluster& cluster, const metadata::Topic& topic);

  // The partitioners that are left. The first is that of Kontiki's own writers, if it is among them.
  const std::vector<std::string_view>& partitioners() const { return partitioners_; }
  std::int32_t partition_of(Bytes key) const { return partition_by(partitioners_.front(), key); }
  bool all_agree_on(Bytes key) const;
  // Puts the partitioner first that the producers of the sources seem to use. False if that is a guess.
  // Requires a key.
  bool follow(std::span<const KeyAtSource> keys);
  // Keeps the partitioners that choose this partition for the key. False if none does; then all stay.
  bool narrow(Bytes key, std::int32_t partition);
  // The command that stores what narrow() has found, unless another change comes first. None if the topic has it.
  std::optional<metadata::SetTopicConfigs> change() const;

 private:
  KeyPlaces(const metadata::Topic& topic, std::vector<std::string_view> partitioners)
      : topic_(&topic), partitioners_(std::move(partitioners)), stored_count_(partitioners_.size()) {}
  std::int32_t partition_by(std::string_view partitioner, Bytes key) const;

  const metadata::Topic* topic_;
  std::vector<std::string_view> partitioners_;  // Invariant: not empty
  std::size_t stored_count_;
};

}  // namespace kontiki::broker::intake
