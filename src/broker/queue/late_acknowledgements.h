// A member of a share group may tell a broker what it has done with records of a partition that this one led until
// a moment ago. Clients do not tell the new leader, so this broker does.
#pragma once

#include "broker/cluster/peer_call.h"
#include "kafka/error.h"
#include "model/ids.h"
#include "share/acknowledgement.h"

#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

template <>
struct FieldsOf<share::Acknowledgement> {
  static void fields(auto& io, auto& self) { io(self.first, self.last, self.types); }
};

struct LateAcknowledgement {
  static constexpr PeerCall kKind = PeerCall::kLateAcknowledgement;
  struct Answer {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::string message = {};
    static void fields(auto& io, auto& self) { io(self.error, self.message); }
  };
  LogId partition;
  std::string group;
  std::string member;
  bool renews = false;
  std::vector<share::Acknowledgement> acknowledgements;
  static void fields(auto& io, auto& self) {
    io(self.partition, self.group, self.member, self.renews, self.acknowledgements);
  }
};
void serve(ShardContext& at, LateAcknowledgement late, CallDone<LateAcknowledgement> done);

using LateDone = std::move_only_function<void(kafka::ErrorCode, std::string message)>;

// On the partition's shard. It waits out an election, after which this broker may be the leader. `done` on the same
// shard: what the leader says; kNotLeaderOrFollower if none could be reached for some seconds.
void pass_on(ShardContext& home, LateAcknowledgement late, LateDone done);

}  // namespace kontiki::broker
