// EarlierDeadlines: the deadlines that were running when this replica's last lead ended. They go on in its next lead, so
// elections postpone none of them for ever. Owned by the Coordinator. It holds at most the members of one lead.
//
// A member may have talked to another leader meanwhile. So only a member that was silent throughout the lead is noted,
// and it gets a last chance in the next one.
#pragma once

#include "group/live_group.h"

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::group {

class EarlierDeadlines {
 public:
  void clear() { groups_.clear(); }
  // At the end of a lead.
  void note(const std::string& name, const LiveGroup& group);
  // At the start of a lead, when the group has all its deadlines anew.
  void resume(const std::string& name, LiveGroup& group, std::int64_t now_ms) const;
  // For a rebalance that has just got its deadline. It may have begun in an earlier lead, without a trace in the log.
  void resume_join(const std::string& name, LiveGroup& group, std::int64_t now_ms) const;

 private:
  struct OfMember {
    std::int64_t expires_ms = kNever;
    std::int64_t revoke_by_ms = kNever;
    std::int32_t epoch = 0;
  };
  struct OfGroup {
    std::int32_t generation = 0;
    std::int64_t join_ms = kNever;
    std::int64_t sync_ms = kNever;
    std::map<std::string, OfMember, std::less<>> members = {};
  };

  std::map<std::string, OfGroup, std::less<>> groups_;
};

}  // namespace kontiki::group
