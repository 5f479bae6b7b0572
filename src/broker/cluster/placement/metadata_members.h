// The voters of the metadata: as many as the cluster had seeds, and at least three if it has so many brokers. The vote
// of a broker that is lost, drained or removed goes to another one. See docs/design/consensus.md.
#pragma once

#include "model/configuration.h"
#include "model/ids.h"

#include <cstddef>
#include <string>
#include <vector>

namespace kontiki::broker {

inline constexpr std::size_t kMetadataVoters = 3;  // unless there are more seeds

// The brokers that decide on the metadata, by broker id; kNoNode where that is not known yet.
struct MetadataQuorum {
  NodeId leader = kNoNode;
  std::vector<NodeId> voters = {};  // whether they answer or not
  friend bool operator==(const MetadataQuorum&, const MetadataQuorum&) = default;
};

// A broker of the cluster, as the metadata's leader sees it.
struct VoteCandidate {
  NodeId member;            // its seed slot, or else its broker id
  bool keeps_up = false;    // it has what is committed
  bool must_vote = false;   // a seed, while the metadata does not keep the seeds
  bool is_lost = false;     // silent for --heal-after
  bool is_drained = false;  // it may be stopped for good at any time
  std::string rack = {};
};

struct MetadataMembers {
  Configuration next;       // `now` if nothing is to change
  bool is_waiting = false;  // for a broker that is to vote and does not keep up yet
};

// `now`: the members of the group, with no change under way. `seeds`: the number of the founders. `greeted`: further
// members that learn already, since they find their registration in the log.
MetadataMembers metadata_members(const Configuration& now, std::size_t seeds,
                                 const std::vector<VoteCandidate>& brokers,
                                 const std::vector<NodeId>& greeted);

}  // namespace kontiki::broker
