#include "broker/cluster/peer_calls.h"

#include "base/bytes_io.h"
#include "base/limits.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/disk_watch.h"
#include "broker/cluster/folder_age.h"
#include "broker/cluster/participants.h"
#include "broker/queue/moved_batches.h"
#include "broker/replicas/replica_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kPeerCallTimeoutUs = 2'000'000;

void begin(ByteWriter& out, std::uint8_t second) {
  out.fixed(kPeerCallVersion);
  out.fixed(second);
}

void begin_about_folder(ByteWriter& out, PeerCall call, ClusterNode& broker) {
  begin(out, static_cast<std::uint8_t>(call));
  out.fixed(broker.options().node_id.value);
  out.uuid(broker.folder_age().folder());
}

Slice status_answer(CallStatus status) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(status));
  return out.take();
}

void hand_over(ClusterNode& broker, LogId log_id, NodeId to) {
  ShardContext& home = broker.shard(0);
  home.to_shard(home.shard_of(log_id), [log_id, to](ShardContext& at) {
    ReplicaHost* host = at.replicas().replica(log_id);
    if (host != nullptr && host->leads()) host->replica()->transfer_leader(to);
  });
}

// Nothing if this broker does not lead the metadata group.
std::optional<QuorumState> quorum_of(ClusterNode& broker) {
  const multiraft::Replica& replica = broker.controller().replica();
  if (!replica.is_leader()) return std::nullopt;
  const raft::Core& core = replica.core();
  QuorumState state{.leader = broker.options().node_id,
                    .term = core.term(),
                    .committed = core.commit(),
                    .last = core.last_index(),
                    .wall_ms = broker.clock().wall_ms(),
                    .voters = {}};
  const auto peers = core.peers();
  const auto member = [&](NodeId id) {
    const NodeId node = broker.node().broker_of(id);
    if (id == core.self()) return QuorumState::Member{.node = node, .held = core.persisted(), .alive = true};
    for (const raft::PeerStatus& peer : peers)
      if (peer.peer == id) return QuorumState::Member{.node = node, .held = peer.match, .alive = peer.alive};
    return QuorumState::Member{.node = node, .held = Index(0), .alive = false};
  };
  for (const NodeId voter : core.configuration().voters) state.voters.push_back(member(voter));
  for (const NodeId learner : core.configuration().learners) state.observers.push_back(member(learner));
  return state;
}

void write_members(ByteWriter& out, const std::vector<QuorumState::Member>& members) {
  out.fixed(static_cast<std::uint16_t>(members.size()));
  for (const auto& member : members) {
    out.fixed(member.node.value);
    out.fixed(member.held.value);
    out.fixed(static_cast<std::uint8_t>(member.alive ? 1 : 0));
  }
}

std::vector<QuorumState::Member> read_members(ByteReader& in) {
  std::vector<QuorumState::Member> members;
  for (auto left = in.fixed<std::uint16_t>(); left > 0 && in.ok(); --left) {
    QuorumState::Member member;
    member.node = NodeId(in.fixed<std::int32_t>());
    member.held = Index(in.fixed<std::uint64_t>());
    member.alive = in.fixed<std::uint8_t>() != 0;
    members.push_back(member);
  }
  return members;
}

bool answer_tell_participants(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  TransactionEvent event;
  if (!read_event(in, event)) return false;
  std::vector<LogId> log_ids(in.count(8));
  for (LogId& log_id : log_ids) log_id = LogId(in.fixed<std::uint64_t>());
  if (!in.at_end()) return false;
  tell_here(broker.shard(0), event, log_ids,
            [reply = std::move(reply)](const std::vector<bool>& told) mutable {
              ByteWriter out;
              begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
              for (const bool one : told) out.fixed(static_cast<std::uint8_t>(one));
              reply(out.take());
            });
  return true;
}

bool answer_backlogs(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  std::vector<Backlog> asked;
  if (!read(in, asked) || !in.at_end()) return false;
  find_backlogs_here(broker.shard(0), asked,
                     [reply = std::move(reply)](const std::vector<Backlog>& found) mutable {
                       ByteWriter out;
                       begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
                       write(out, found);
                       reply(out.take());
                     });
  return true;
}

bool answer_report(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  std::string question = in.text();
  if (!in.at_end() || !broker.reporter()) return false;
  broker.reporter()(std::move(question), [reply = std::move(reply)](const std::string& text) mutable {
    ByteWriter out;
    begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
    out.text(text);
    reply(out.take());
  });
  return true;
}

bool answer_share_offsets(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  ShareOffsetsCall call;
  if (!read(in, call) || !in.at_end()) return false;
  share_offsets_here(broker.shard(0), call,
                     [reply = std::move(reply)](const std::vector<ShareOffset>& offsets) mutable {
                       ByteWriter out;
                       begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
                       write(out, offsets);
                       reply(out.take());
                     });
  return true;
}

bool answer_late_acknowledgement(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  LateAcknowledgement late;
  if (!read(in, late) || !in.at_end()) return false;
  take_late(broker.shard(0), std::move(late),
            [reply = std::move(reply)](kafka::ErrorCode error, const std::string& message) mutable {
              ByteWriter out;
              begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
              out.fixed(static_cast<std::int16_t>(error));
              out.text(message);
              reply(out.take());
            });
  return true;
}

bool answer_moved_batch(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  const LogId target(in.fixed<std::uint64_t>());
  const Bytes batch = in.sized();
  if (!in.at_end()) return false;
  take_moved(broker.shard(0), target, Slice::copy_of(batch),
             [reply = std::move(reply)](MoveAnswer answer) mutable {
               ByteWriter out;
               begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
               out.fixed(static_cast<std::int16_t>(answer.error));
               out.fixed(answer.newest);
               reply(out.take());
             });
  return true;
}

bool answer_read_record(ClusterNode& broker, ByteReader& in, multiraft::NodeEvents::Reply& reply) {
  const LogId partition(in.fixed<std::uint64_t>());
  std::vector<Offset> offsets(std::clamp<std::size_t>(in.left() / 8, 1, kRemoteRecordsMax));
  for (Offset& offset : offsets) offset = Offset(in.fixed<std::int64_t>());
  if (!in.at_end() || !std::ranges::is_sorted(offsets)) return false;
  auto done = [reply = std::move(reply)](kafka::ErrorCode error, std::vector<Slice> batches) mutable {
    if (batches.empty()) batches.emplace_back();
    ByteWriter out;
    begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
    out.fixed(static_cast<std::int16_t>(error));
    for (const Slice& batch : batches) out.sized(batch.bytes());
    reply(out.take());
  };
  read_records_here(broker.shard(0), partition, std::move(offsets), std::move(done));
  return true;
}

// What comes after the version and the status, if the call was taken.
std::optional<ByteReader> taken(const std::optional<Slice>& answer) {
  if (!answer) return std::nullopt;
  ByteReader in(answer->bytes());
  const bool is_taken = in.fixed<std::uint8_t>() == kPeerCallVersion &&
                        in.fixed<std::uint8_t>() == static_cast<std::uint8_t>(CallStatus::kTaken);
  return is_taken ? std::optional(in) : std::nullopt;
}

}  // namespace

Slice encode(const QuorumState& state) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
  out.fixed(state.leader.value);
  out.fixed(state.term.value);
  out.fixed(state.committed.value);
  out.fixed(state.last.value);
  out.fixed(state.wall_ms);
  write_members(out, state.voters);
  if (!state.observers.empty()) write_members(out, state.observers);  // older versions know of none
  return out.take();
}

std::optional<QuorumState> decode_quorum(Bytes bytes) {
  ByteReader in(bytes);
  if (in.fixed<std::uint8_t>() != kPeerCallVersion) return std::nullopt;
  if (in.fixed<std::uint8_t>() != static_cast<std::uint8_t>(CallStatus::kTaken)) return std::nullopt;
  QuorumState state;
  state.leader = NodeId(in.fixed<std::int32_t>());
  state.term = Term(in.fixed<std::uint64_t>());
  state.committed = Index(in.fixed<std::uint64_t>());
  state.last = Index(in.fixed<std::uint64_t>());
  state.wall_ms = in.fixed<std::int64_t>();
  state.voters = read_members(in);
  if (in.left() > 0) state.observers = read_members(in);
  return in.at_end() ? std::optional(state) : std::nullopt;
}

bool answer_peer_call(ClusterNode& broker, const Slice& request, multiraft::NodeEvents::Reply& reply) {
  ByteReader in(request.bytes());
  if (in.fixed<std::uint8_t>() != kPeerCallVersion) return false;
  switch (static_cast<PeerCall>(in.fixed<std::uint8_t>())) {
    case PeerCall::kHandOver: {
      const LogId log_id(in.fixed<std::uint64_t>());
      const NodeId to(in.fixed<std::int32_t>());
      if (!in.at_end()) return false;
      hand_over(broker, log_id, to);
      reply(status_answer(CallStatus::kTaken));
      return true;
    }
    case PeerCall::kQuorum: {
      if (!in.at_end()) return false;
      const auto state = quorum_of(broker);
      reply(state ? encode(*state) : status_answer(CallStatus::kNotLeader));
      return true;
    }
    case PeerCall::kPresence:
      if (!in.at_end()) return false;
      reply(status_answer(CallStatus::kTaken));
      return true;
    case PeerCall::kAskAge: {
      const NodeId node(in.fixed<std::int32_t>());
      const Uuid folder = in.uuid();
      if (!in.at_end()) return false;
      ByteWriter out;
      begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
      out.fixed(broker.folder_age().remembered(node, folder));
      reply(out.take());
      return true;
    }
    case PeerCall::kTellAge: {
      const NodeId node(in.fixed<std::int32_t>());
      const Uuid folder = in.uuid();
      const auto age = in.fixed<std::uint64_t>();
      if (!in.at_end()) return false;
      broker.folder_age().told(node, folder, age, [reply = std::move(reply)]() mutable {
        reply(status_answer(CallStatus::kTaken));
      });
      return true;
    }
    case PeerCall::kBacklogs:
      return answer_backlogs(broker, in, reply);
    case PeerCall::kReport:
      return answer_report(broker, in, reply);
    case PeerCall::kLevel: {
      if (!in.at_end() || broker.options().known_level == 0) return false;
      ByteWriter out;
      begin(out, static_cast<std::uint8_t>(CallStatus::kTaken));
      out.fixed(broker.options().known_level);
      reply(out.take());
      return true;
    }
    case PeerCall::kShareOffsets:
      return answer_share_offsets(broker, in, reply);
    case PeerCall::kLateAcknowledgement:
      return answer_late_acknowledgement(broker, in, reply);
    case PeerCall::kReadRecord:
      return answer_read_record(broker, in, reply);
    case PeerCall::kMovedBatch:
      return answer_moved_batch(broker, in, reply);
    case PeerCall::kTellParticipants:
      return answer_tell_participants(broker, in, reply);
    case PeerCall::kTellRoom: {
      const NodeId node(in.fixed<std::int32_t>());
      const auto room = static_cast<multiraft::DiskRoom>(in.fixed<std::uint8_t>());
      if (!in.at_end() || room > multiraft::DiskRoom::kNone) return false;
      broker.disk_watch().told(node, room);
      reply(status_answer(CallStatus::kTaken));
      return true;
    }
    case PeerCall::kPropose:
      break;
  }
  return false;
}

void ask_to_hand_over(ClusterNode& broker, NodeId leader, LogId log_id, NodeId to) {
  if (leader == broker.options().node_id) return hand_over(broker, log_id, to);
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kHandOver));
  out.fixed(log_id.value);
  out.fixed(to.value);
  // Whether it worked shows in who leads.
  broker.node().call(leader, out.take(), kPeerCallTimeoutUs, [](const std::optional<Slice>&) {});
}

void ask_quorum(ClusterNode& broker, std::move_only_function<void(std::optional<QuorumState>)> done) {
  if (auto own = quorum_of(broker)) return done(std::move(own));
  const NodeId leader = broker.controller().leader();
  if (leader == kNoNode || leader == broker.options().node_id) return done(std::nullopt);
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kQuorum));
  broker.node().call(leader, out.take(), kPeerCallTimeoutUs,
                     [done = std::move(done)](const std::optional<Slice>& answer) mutable {
                       done(answer ? decode_quorum(answer->bytes()) : std::nullopt);
                     });
}

void ask_presence(ClusterNode& broker, NodeId node, std::int64_t timeout_us,
                  std::move_only_function<void(bool)> done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kPresence));
  // Any answer will do: also that of an older version, which does not understand the question.
  broker.node().call(
      node, out.take(), timeout_us,
      [done = std::move(done)](const std::optional<Slice>& answer) mutable { done(answer.has_value()); });
}

void ask_age(ClusterNode& broker, NodeId node, std::int64_t timeout_us,
             std::move_only_function<void(std::optional<std::uint64_t>)> done) {
  ByteWriter out;
  begin_about_folder(out, PeerCall::kAskAge, broker);
  broker.node().call(
      node, out.take(), timeout_us, [done = std::move(done)](const std::optional<Slice>& answer) mutable {
        ByteReader in(answer ? answer->bytes() : Bytes{});
        const bool taken = in.fixed<std::uint8_t>() == kPeerCallVersion &&
                           in.fixed<std::uint8_t>() == static_cast<std::uint8_t>(CallStatus::kTaken);
        const auto age = in.fixed<std::uint64_t>();
        if (!answer) return done(std::nullopt);
        done(taken && in.at_end() ? age : 0);  // an older version does not understand, and remembers nothing
      });
}

void tell_age(ClusterNode& broker, NodeId node, std::uint64_t age, env::Task done) {
  ByteWriter out;
  begin_about_folder(out, PeerCall::kTellAge, broker);
  out.fixed(age);
  // Who does not hear it is told the next time.
  broker.node().call(node, out.take(), kPeerCallTimeoutUs,
                     [done = std::move(done)](const std::optional<Slice>&) mutable { done(); });
}

void tell_room(ClusterNode& broker, NodeId node, multiraft::DiskRoom room) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kTellRoom));
  out.fixed(broker.options().node_id.value);
  out.fixed(static_cast<std::uint8_t>(room));
  // Who does not hear it is told again; an older version does not understand it.
  broker.node().call(node, out.take(), kPeerCallTimeoutUs, [](const std::optional<Slice>&) {});
}

void tell_participants(ClusterNode& broker, NodeId leader, const TransactionEvent& event,
                       const std::vector<LogId>& log_ids,
                       std::move_only_function<void(std::vector<bool>)> done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kTellParticipants));
  write_event(out, event);
  out.fixed(static_cast<std::uint32_t>(log_ids.size()));
  for (const LogId log_id : log_ids) out.fixed(log_id.value);
  broker.node().call(
      leader, out.take(), kPeerCallTimeoutUs,
      [count = log_ids.size(), done = std::move(done)](const std::optional<Slice>& answer) mutable {
        ByteReader in(answer ? answer->bytes() : Bytes{});
        const bool taken = in.fixed<std::uint8_t>() == kPeerCallVersion &&
                           in.fixed<std::uint8_t>() == static_cast<std::uint8_t>(CallStatus::kTaken);
        std::vector<bool> told;
        if (taken && in.left() == count)
          for (std::size_t i = 0; i < count; ++i) told.push_back(in.fixed<std::uint8_t>() == 1);
        done(std::move(told));
      });
}

void ask_backlogs(ClusterNode& broker, NodeId leader, std::vector<Backlog> backlogs, BacklogsDone done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kBacklogs));
  write(out, backlogs);
  broker.node().call(
      leader, out.take(), kPeerCallTimeoutUs,
      [asked = std::move(backlogs), done = std::move(done)](const std::optional<Slice>& answer) mutable {
        std::vector<Backlog> found;
        auto in = taken(answer);
        done(std::move(in && read(*in, found) && in->at_end() ? found : asked));
      });
}

void ask_report(ClusterNode& broker, NodeId node, const std::string& question,
                std::move_only_function<void(Report)> done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kReport));
  out.text(question);
  broker.node().call(node, out.take(), kPeerCallTimeoutUs,
                     [done = std::move(done)](const std::optional<Slice>& answer) mutable {
                       auto in = taken(answer);
                       done({answer.has_value(), in ? std::optional(in->text()) : std::nullopt});
                     });
}

void ask_level(ClusterNode& broker, NodeId node,
               std::move_only_function<void(std::optional<std::uint32_t>)> done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kLevel));
  broker.node().call(node, out.take(), kPeerCallTimeoutUs,
                     [done = std::move(done)](const std::optional<Slice>& answer) mutable {
                       if (!answer) return done(std::nullopt);
                       auto in = taken(answer);
                       done(in ? in->fixed<std::uint32_t>() : 0);
                     });
}

void ask_share_offsets(ClusterNode& broker, NodeId leader, const ShareOffsetsCall& call,
                       ShareOffsetsDone done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kShareOffsets));
  write(out, call);
  broker.node().call(
      leader, out.take(), kPeerCallTimeoutUs,
      [call, done = std::move(done)](const std::optional<Slice>& answer) mutable {
        std::vector<ShareOffset> offsets;
        if (auto in = taken(answer); in && read(*in, offsets) && in->at_end())
          return done(std::move(offsets));
        offsets.clear();
        for (const auto& [partition, start] : call.partitions)
          offsets.push_back({.partition = partition, .error = kafka::ErrorCode::kLeaderNotAvailable});
        done(std::move(offsets));
      });
}

void ask_records(ClusterNode& broker, NodeId leader, LogId partition, const std::vector<Offset>& offsets,
                 RecordDone done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kReadRecord));
  out.fixed(partition.value);
  for (const Offset offset : offsets) out.fixed(offset.value);
  auto answered = [done = std::move(done)](const std::optional<Slice>& answer) mutable {
    ByteReader in = taken(answer).value_or(ByteReader(Bytes()));
    const auto error = static_cast<kafka::ErrorCode>(in.fixed<std::int16_t>());
    std::vector<Slice> batches;
    do {
      const Bytes batch = in.sized();
      if (!in.ok() || (!batch.empty() && !RecordBatchView::validate(batch)))
        return done(kafka::ErrorCode::kRequestTimedOut, {});
      batches.push_back(Slice::copy_of(batch));
    } while (in.left() > 0);
    done(error, std::move(batches));
  };
  broker.node().call(leader, out.take(), kPeerCallTimeoutUs, std::move(answered));
}

void tell_moved(ClusterNode& broker, NodeId leader, LogId target, const Slice& batch, MoveDone done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kMovedBatch));
  out.fixed(target.value);
  out.sized(batch.bytes());
  // A large batch gets the time that a link of 1 MB/s takes.
  broker.node().call(leader, out.take(), kPeerCallTimeoutUs + static_cast<std::int64_t>(batch.size()),
                     [done = std::move(done)](const std::optional<Slice>& answer) mutable {
                       ByteReader in = taken(answer).value_or(ByteReader(Bytes()));
                       MoveAnswer moved;
                       moved.error = static_cast<kafka::ErrorCode>(in.fixed<std::int16_t>());
                       moved.newest = in.fixed<std::uint64_t>();
                       if (!in.at_end()) moved.error = kafka::ErrorCode::kRequestTimedOut;
                       done(moved);
                     });
}

void tell_late(ClusterNode& broker, NodeId leader, const LateAcknowledgement& late, LateDone done) {
  ByteWriter out;
  begin(out, static_cast<std::uint8_t>(PeerCall::kLateAcknowledgement));
  write(out, late);
  broker.node().call(leader, out.take(), kPeerCallTimeoutUs,
                     [done = std::move(done)](const std::optional<Slice>& answer) mutable {
                       auto in = taken(answer);
                       if (!in) return done(kafka::ErrorCode::kNotLeaderOrFollower, {});
                       const auto error = static_cast<kafka::ErrorCode>(in->fixed<std::int16_t>());
                       done(error, in->text());
                     });
}

}  // namespace kontiki::broker
