// HoldRequests: tells the cluster's metadata that a share group reads a topic (metadata::HoldTopic). The command
// passes through the metadata's log, so this broker then knows every setting that the group had before.
//
// Owned by the ShardBroker, used only there.
#pragma once

#include "metadata/command.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// A command that changes nothing. A broker that has applied it knows all that was committed before it was submitted.
metadata::CommandBody empty_command();

class HoldRequests {
 public:
  enum class Outcome : std::uint8_t {
    kHeld,
    kNotStored,  // the settings are known, but the cluster has too many holds
    kFailed,     // the metadata had no majority
  };
  using Done = std::move_only_function<void(Outcome)>;

  explicit HoldRequests(ShardContext& shard) : shard_(shard) {}

  bool can_store(const std::string& group, const TopicId& topic) const;
  // `done` may be null. It runs in a task of its own. Calls for the same group and topic share one command.
  void ask(const std::string& group, const TopicId& topic, Done done);

 private:
  using Key = std::pair<std::string, TopicId>;
  void finish(const Key& key, Outcome outcome);

  ShardContext& shard_;
  std::map<Key, std::vector<Done>> open_;  // bounded by the requests that come until a command times out
};

}  // namespace kontiki::broker
