// Silences: measures for how long each registered broker has been silent, and so which brokers are lost. A broker is
// silent while no answering broker hears it. Owned by the Broker, used on shard 0.
//
// Only the time counts in which this broker ran and led the metadata. So a new leader counts from its election, and a
// leader that is elected again goes on counting. Any sign of life ends a silence, also between two leads.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <map>

namespace kontiki::broker {

class ClusterNode;

class Silences {
 public:
  explicit Silences(ClusterNode& broker) : broker_(broker) {}

  void look();  // after each round of the StatusBoard
  void nodes_changed();

  // This broker leads the metadata, and did so at the last look.
  bool is_counting() const;
  // It has been silent for heal.after.ms. Always false while that is 0, or this broker is not counting.
  bool is_lost(NodeId broker) const;
  // It answers this broker, and its disk does not hang.
  bool runs(NodeId broker) const;
  // The metadata says that it is gone, or it is lost and holds no replica and no vote.
  bool is_gone(NodeId broker) const;

 private:
  ClusterNode& broker_;
  std::map<NodeId, std::int64_t> silent_us_;  // of registered brokers that were silent at the last look
  std::int64_t looked_us_ = 0;
  bool led_ = false;  // at the last look
};

}  // namespace kontiki::broker
