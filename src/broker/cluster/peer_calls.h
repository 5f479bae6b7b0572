// PeerCalls: the requests between brokers, except for commands of the metadata (controller.h). They transfer
// leadership, report the progress of the metadata's replicas, check liveness, exchange the ages of data
// folders, and deliver transaction events. Nothing here has state. Used on shard 0, where
// multiraft::Node::call lives.
//
// A call: u8 version, u8 kind, then the fields of the kind. The answer: u8 version, u8 status, then, if that
// is kTaken, what the kind adds. Little-endian; see docs/format/peer.md for the frame around them.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "broker/cluster/backlog.h"
#include "broker/queue/late_acknowledgements.h"
#include "broker/queue/remote_record.h"
#include "broker/queue/share_offsets.h"
#include "broker/replicas/move_answer.h"
#include "env/executor.h"
#include "model/ids.h"
#include "model/transaction.h"
#include "multiraft/disk_room.h"
#include "multiraft/node.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

inline constexpr std::uint8_t kPeerCallVersion = 1;
enum class PeerCall : std::uint8_t {  // never renumber
  kPropose = 1,                       // the controller's
  kHandOver = 2,                      // u64 group, i32 node
  kQuorum = 3,
  kPresence = 4,
  kAskAge = 5,            // i32 node, 16 name of its folder; the answer adds u64 age
  kTellAge = 6,           // i32 node, 16 name of its folder, u64 age
  kTellParticipants = 7,  // event, list of u64 log id; the answer adds u8 for each: 1 if logged
  kTellRoom = 8,          // i32 node, u8 what its disk takes
  kLevel = 9,             // the answer adds u32 level that is known there; not understood: 0
  kBacklogs = 16,         // list of Backlog; the answer adds the same list, filled in
  kReport = 20,           // text; the answer adds text
  // Since level 1.
  kShareOffsets = 10,         // ShareOffsetsCall; the answer adds the offsets
  kLateAcknowledgement = 11,  // LateAcknowledgement; the answer adds i16 error, text message
  kMovedBatch = 14,           // u64 group, the batch; the answer adds i16 error, u64 newest plan
  // Since level 2.
  kReadRecord = 17,  // u64 group, i64 offsets; the answer adds i16 error, a batch for each record
};
enum class CallStatus : std::uint8_t {
  kTaken = 0,      // kPropose: proposed; whether it is committed shows in the log
  kNotLeader = 1,  // ask somebody else
  kBusy = 2,       // ask again
  kNotUnderstood = 3,
};

// The metadata log as its leader knows it.
struct QuorumState {
  struct Member {
    NodeId node;  // kNoNode: no broker has filled this voter slot yet
    Index held;   // durable there
    bool alive = false;
    friend bool operator==(const Member&, const Member&) = default;
  };
  NodeId leader = kNoNode;
  Term term;
  Index committed;
  Index last;
  std::int64_t wall_ms = 0;  // of the leader, when it said this
  std::vector<Member> voters;
  std::vector<Member> observers = {};  // brokers that joined
  friend bool operator==(const QuorumState&, const QuorumState&) = default;
};
Slice encode(const QuorumState& state);
std::optional<QuorumState> decode_quorum(Bytes bytes);

// False if the call is none of these: then nothing has happened to `reply`.
bool answer_peer_call(ClusterNode& broker, const Slice& request, multiraft::NodeEvents::Reply& reply);

// Asks `leader`, perhaps this broker itself, to hand the group's lead to `to`. Best effort; on shard 0.
void ask_to_hand_over(ClusterNode& broker, NodeId leader, LogId log_id, NodeId to);
// `done` on shard 0, with nothing if no leader can be reached. On shard 0.
void ask_quorum(ClusterNode& broker, std::move_only_function<void(std::optional<QuorumState>)> done);
// Whether `node` answered within `timeout_us`. On shard 0.
void ask_presence(ClusterNode& broker, NodeId node, std::int64_t timeout_us,
                  std::move_only_function<void(bool)> done);

// What `node` remembers of the age of this broker's folder (folder_age.h); nothing if it does not answer.
// On shard 0, as the next one.
void ask_age(ClusterNode& broker, NodeId node, std::int64_t timeout_us,
             std::move_only_function<void(std::optional<std::uint64_t>)> done);
// `done` when it has that on its disk (older versions: soon after), or does not answer.
void tell_age(ClusterNode& broker, NodeId node, std::uint64_t age, env::Task done);

// What this broker's disk takes by now (disk_watch.h). On shard 0.
void tell_room(ClusterNode& broker, NodeId node, multiraft::DiskRoom room);

// Tells groups that `leader` should lead of a transaction. `done` on shard 0: which of them have heard it, as
// far as is known; perhaps none are named. On shard 0.
void tell_participants(ClusterNode& broker, NodeId leader, const TransactionEvent& event,
                       const std::vector<LogId>& log_ids,
                       std::move_only_function<void(std::vector<bool>)> done);

// `done` on shard 0: the backlogs as `leader` fills them in, or unchanged if it does not answer. On shard 0.
void ask_backlogs(ClusterNode& broker, NodeId leader, std::vector<Backlog> backlogs, BacklogsDone done);

struct Report {
  bool is_answered = false;
  std::optional<std::string> text;  // none from an older version
};
// Puts a question to the ClusterNode::reporter() of another broker. On shard 0.
void ask_report(ClusterNode& broker, NodeId node, const std::string& question,
                std::move_only_function<void(Report)> done);

// `done` on shard 0: the level that `node` knows; none if it does not answer. On shard 0.
void ask_level(ClusterNode& broker, NodeId node,
               std::move_only_function<void(std::optional<std::uint32_t>)> done);

// What `leader` says of share groups; if it does not answer, that it cannot be reached. On shard 0.
void ask_share_offsets(ClusterNode& broker, NodeId leader, const ShareOffsetsCall& call,
                       ShareOffsetsDone done);

// What `leader` says to an acknowledgement that came to the leader before it. On shard 0.
void tell_late(ClusterNode& broker, NodeId leader, const LateAcknowledgement& late, LateDone done);

// Asks `leader` for records of its partition. On shard 0.
void ask_records(ClusterNode& broker, NodeId leader, LogId partition, const std::vector<Offset>& offsets,
                 RecordDone done);

// Gives `leader` a batch that is moved to its partition `target`. On shard 0.
void tell_moved(ClusterNode& broker, NodeId leader, LogId target, const Slice& batch, MoveDone done);

}  // namespace kontiki::broker
