// The lag of a group (model/lag.h), measured through Kafka's protocol. So it works for a Kafka cluster too.
#pragma once

#include "kafka_client/groups.h"
#include "model/lag.h"
#include "model/offset_gaps.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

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
  bool has_topic = true;  // false: it was deleted, or the user may not see it
  OffsetGaps gaps = {};

  // -1 if it is not known.
  std::int64_t lag() const {
    const std::int64_t first = std::max({committed, earliest, first_unread});
    const std::int64_t end_without_gaps = end < 0 ? -1 : first + gaps.messages_in(Offset(first), Offset(end));
    return lag_of({first, end_without_gaps, unfinished});
  }
};

// What was committed and what is assigned, each partition once, by topic and partition; without what the log has.
std::vector<GroupPosition> positions_of(const Group& group);
// The positions in all partitions of the topics that the group reads, with their lag. `group` outlives the Task.
Task<std::vector<GroupPosition>> look_up_positions(Client& client, const Group& group);
// None if the lag of a partition is not known, or there is no partition.
std::optional<std::int64_t> total_lag(const std::vector<GroupPosition>& positions);

}  // namespace kontiki::kafka_client
