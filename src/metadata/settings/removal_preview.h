// RemovalPreview: counts the messages that a topic can lose after a change of its settings, for the console and for
// `kontiki topic alter`. The counts are upper bounds, because brokers delete whole segments. Pure: the caller asks the
// cluster for the facts.
#pragma once

#include "metadata/settings/topic_configs.h"
#include "model/offset_gaps.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::metadata {

// -1 stands for a number that is not known.
struct Removal {
  std::int64_t removed = 0;    // by retention
  std::int64_t compacted = 0;  // further messages; each goes if a newer one has its key
};

struct RemovalFacts {
  using ByPartition = std::map<std::int32_t, std::int64_t>;
  std::int32_t partitions = 0;
  ByPartition starts = {};
  ByPartition ends = {};
  // By time: the start of the first batch with a message that is not older, or the end.
  std::map<std::int64_t, ByPartition> offsets_at = {};
  ByPartition sizes = {};  // in bytes
  // The first unfinished offsets of each share group that reads the topic. None: not known.
  std::optional<std::vector<ByPartition>> share_starts = {};
  std::map<std::int32_t, OffsetGaps> gaps = {};  // of the partitions that have any
};

class RemovalPreview {
 public:
  using Changes = std::map<std::string, std::optional<std::string>>;  // none: back to the default
  // Whether one of the settings decides which messages stay.
  static bool is_needed(const Changes& changes);

  // `values` are all settings as they are now. `defaults` are the values that a reset gives on this cluster.
  RemovalPreview(Configs values, const Configs& defaults, const Changes& changes, std::int64_t now_ms);

  // The facts that count() uses besides starts and ends.
  std::vector<std::int64_t> times_ms() const;
  bool needs_sizes() const { return after_.retention_bytes >= 0; }
  bool needs_share_starts() const {
    return after_.queue.keeps_unfinished || after_.queue.retention_finished_ms >= 0;
  }

  Removal count(const RemovalFacts& facts) const;

 private:
  std::int64_t time_before(std::int64_t age_ms) const;
  std::optional<std::int64_t> first_younger(const RemovalFacts& facts, std::int32_t partition,
                                            std::int64_t age_ms) const;
  std::optional<std::int64_t> first_kept(const RemovalFacts& facts, std::int32_t partition) const;

  std::int64_t now_ms_;
  TopicSettings after_;
  bool compacts_more_ = false;
};

}  // namespace kontiki::metadata
