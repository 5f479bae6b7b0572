// Promotion: one attempt. It checks the chosen copies, takes their last state, and stores its verdict in the metadata. Owned by
// the Steward.
#pragma once

#include "mirror/keepers/keepers.h"

#include <cstdint>
#include <string>

namespace kontiki::mirror {

class Promotion {
 public:
  Promotion(Work& work, const metadata::Mirror& mirror);

  const Keepers& keepers() const { return keepers_; }

 private:
  Task<> run(std::int64_t number);
  Task<FollowedTopics> take_last_state();
  Task<> reach_ends(const FollowedTopics& topics);
  Task<FollowedTopics> settled_topics();

  Work& work_;
  const std::string only_;
  Keepers keepers_;
  Task<> running_;
};

}  // namespace kontiki::mirror
