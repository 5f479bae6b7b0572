// Companion: copies one further kind of state beside the topics. The Steward runs each in a loop of its own. A promotion and a
// check make their own, so a companion keeps nothing that it cannot read again.
#pragma once

#include "mirror/checklist.h"
#include "mirror/keepers/topic_keeper.h"

#include <memory>
#include <string>
#include <vector>

namespace kontiki::mirror {

// `topics` may be a part of the mirror's copies, or none. The state of other topics must stay as it is.
class Companion {
 public:
  virtual ~Companion() = default;

  virtual std::string subject() const = 0;  // completes "The mirror does not copy ..."
  // A failure shows in the status. With `is_last` the copies have all records, and a failure refuses the promotion.
  virtual Task<> copy(const FollowedTopics& topics, bool is_last) = 0;
  // Changes nothing. A failure blocks the promotion.
  virtual Task<> check(const FollowedTopics& topics, Checklist& into) = 0;
  virtual void report(std::vector<std::string>& /*notes*/) const {}
};

std::vector<std::unique_ptr<Companion>> make_companions(Work& work);

}  // namespace kontiki::mirror
