// ClusterTopics: the topics as consumer groups need them, from a shard's copy of the metadata.
#pragma once

#include "broker/shard/options.h"
#include "group/assignor.h"
#include "metadata/cluster.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

class ClusterTopics final : public group::TopicDirectory {
 public:
  ClusterTopics(const metadata::Cluster& cluster, const BrokerOptions& options)
      : cluster_(cluster), options_(options) {}

  std::uint64_t version() const override { return cluster_.applied().value; }
  std::optional<Topic> find(std::string_view name) const override;
  bool has(const TopicId& id) const override { return cluster_.topic(id) != nullptr; }
  // By the rules of RE2, as in Kafka; without internal topics.
  std::optional<std::vector<std::string>> matching(const std::string& regex) const override;
  group::Rules rules(const std::string& group) const override;

 private:
  std::optional<std::vector<std::string>> look_for(const std::string& regex) const;

  const metadata::Cluster& cluster_;
  const BrokerOptions& options_;
  // What expressions matched, by the metadata of `matches_version_`.
  mutable std::map<std::string, std::optional<std::vector<std::string>>> matches_;
  mutable std::uint64_t matches_version_ = 0;
  mutable std::size_t matched_names_ = 0;  // about, in all of them
};

}  // namespace kontiki::broker
