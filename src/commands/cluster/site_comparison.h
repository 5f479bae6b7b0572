// Compares the topics of this cluster with those of a mirror's source, for `mirror create --replace`. It changes nothing, and
// blocks the command's thread.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/mirrors/mirrors.h"
#include "kafka_client/settings.h"

#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {

struct Sites {
  Session& here;
  Session& source;
};

// Says in the message which of the two clusters has failed.
unexpected<Failure> failed_at_source(const Failure& failure);

struct ReplacedTopic {
  TopicInfo here = {};
  TopicInfo at_source = {};
  // The source was promoted from a copy of these partitions. It got all messages below each offset, and none from there on.
  kafka_client::Offsets cuts = {};
  // These three go with the topic here.
  kafka_client::SettingValues settings = {};
  json::array schedules = {};
  json::array offsets = {};
  // Each is a sentence.
  std::vector<std::string> differences = {};
  // These two are so at either site.
  bool is_compacted = false;
  // It is an ordered queue, or an ordered share group reads it.
  bool is_ordered = false;
};

struct SiteComparison {
  std::string source_cluster_id = {};
  // The mirror that has the name now. It is promoted, or an earlier run has made it.
  std::optional<kafka_client::MirrorStatus> namesake = {};
  // The topics that take dead letters, results or due messages come last.
  std::vector<ReplacedTopic> replaced = {};
  std::vector<std::string> only_here = {};
};

// Fails if a topic cannot be deleted here, or the source cannot give a new copy of it.
Outcome<SiteComparison> compare_sites(Sites sites, const std::string& mirror,
                                      const kafka_client::MirrorChange& change);

}  // namespace kontiki::commands
