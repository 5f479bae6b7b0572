// A member of a share group may tell a broker what it has done with records of a partition that this one led until
// a moment ago. Clients do not tell the new leader, so this broker does.
#pragma once

#include "base/bytes_io.h"
#include "kafka/error.h"
#include "model/ids.h"
#include "share/acknowledgement.h"

#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

struct LateAcknowledgement {
  LogId partition;
  std::string group;
  std::string member;
  bool renews = false;
  std::vector<share::Acknowledgement> acknowledgements;
};

using LateDone = std::move_only_function<void(kafka::ErrorCode, std::string message)>;

// On the partition's shard. It waits out an election, after which this broker may be the leader. `done` on the same
// shard: what the leader says; kNotLeaderOrFollower if none could be reached for some seconds.
void pass_on(ShardContext& home, LateAcknowledgement late, LateDone done);
// Another broker has passed it on to this one.
void take_late(ShardContext& home, LateAcknowledgement late, LateDone done);

// As brokers tell each other: docs/format/peer.md.
void write(ByteWriter& out, const LateAcknowledgement& late);
bool read(ByteReader& in, LateAcknowledgement& late);

}  // namespace kontiki::broker
