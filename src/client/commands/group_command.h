// `kontiki group list | describe | delete` (reset-offsets: reset_offsets.h).
#pragma once

#include "client/connection/routes.h"
#include "client/requests/group_admin.h"
#include "client/terminal/shared.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::client {

// One partition that a group has committed, or reads.
struct GroupPosition {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t committed = -1;  // -1: nothing committed
  std::int64_t earliest = -1;   // of the log; -1: not known
  std::int64_t end = -1;        // likewise
  std::string metadata;
  std::string member;            // that reads it; empty: none
  std::int64_t unfinished = -1;  // the lag that a share group reports itself

  // What waits for the group: all that there is where it has committed nothing. -1 if it cannot be told.
  std::int64_t lag() const {
    if (unfinished >= 0) return unfinished;
    const std::int64_t next = std::max(committed, earliest);
    return next < 0 || end < 0 ? -1 : std::max<std::int64_t>(0, end - next);
  }
};

// What was committed and what is assigned, each partition once, by topic and partition; without what the log has.
std::vector<GroupPosition> positions_of(const GroupInfo& group, const std::vector<GroupOffset>& offsets);
// The positions with the ends of their logs. `routes` has loaded all topics.
// Unread partitions belong to a topic of the group, but have neither a committed offset nor a member.
enum class UnreadPartitions : std::uint8_t { kLeftOut, kAdded };
Outcome<std::vector<GroupPosition>> look_up_positions(Routes& routes, const GroupInfo& group,
                                                      UnreadPartitions unread);
// None if the lag of a partition is not known, or there is no partition.
std::optional<std::int64_t> total_lag(const std::vector<GroupPosition>& positions);

// "orders:0,1,2 bills:7"; "none".
std::string text_of(const std::map<std::string, std::vector<std::int32_t>>& partitions);
boost::json::object partitions_json(const std::map<std::string, std::vector<std::int32_t>>& partitions);

}  // namespace kontiki::client
