// `kontiki group list | describe | delete` (reset-offsets: reset_offsets.h).
#pragma once

#include "client/connection/routes.h"
#include "client/requests/group_admin.h"
#include "client/terminal/shared.h"
#include "model/lag.h"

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
  // From the first unread message; -1 if it could not be read.
  std::int64_t first_unread = -1;
  std::int64_t age_ms = -1;

  // -1 if it is not known.
  std::int64_t lag() const {
    return lag_of({std::max({committed, earliest, first_unread}), end, unfinished});
  }
};

// What was committed and what is assigned, each partition once, by topic and partition; without what the log has.
std::vector<GroupPosition> positions_of(const GroupInfo& group, const std::vector<GroupOffset>& offsets);
// The positions in all partitions of the topics that the group reads (model/lag.h), with their lag. `routes` has loaded all
// topics.
Outcome<std::vector<GroupPosition>> look_up_positions(Routes& routes, const GroupInfo& group);
// None if the lag of a partition is not known, or there is no partition.
std::optional<std::int64_t> total_lag(const std::vector<GroupPosition>& positions);

// "orders:0,1,2 bills:7"; "none".
std::string text_of(const std::map<std::string, std::vector<std::int32_t>>& partitions);
boost::json::object partitions_json(const std::map<std::string, std::vector<std::int32_t>>& partitions);

}  // namespace kontiki::client
