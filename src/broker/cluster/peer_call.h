// Peer calls: the requests between brokers. A call is a struct with its kind, its Answer and its fields (peer_fields.h),
// and a function that answers it:
//   void serve(ShardContext& at, XCall call, CallDone<XCall> done);
// A call with a field `partition` is served on that partition's shard, in a task of its own. Any other is served on
// shard 0, unless it IsForAnyShard, or on the caller's shard if a broker asks itself. broker/peer_calls.cc lists all calls.
//
// A call's bytes: u8 version, u8 kind, its fields. An answer's: u8 version, u8 status, and if that is kTaken, its
// fields. See docs/format/peer.md.
#pragma once

#include "base/result.h"
#include "broker/cluster/peer_fields.h"
#include "broker/shard/shard_context.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace kontiki::broker {

inline constexpr std::uint8_t kPeerCallVersion = 1;
inline constexpr std::int64_t kPeerCallTimeoutUs = 2'000'000;

enum class PeerCall : std::uint8_t {  // never renumber
  kPropose = 1,
  kHandOver = 2,
  kQuorum = 3,
  kPresence = 4,
  kAskAge = 5,
  kTellAge = 6,
  kTellParticipants = 7,
  kTellRoom = 8,
  kLevel = 9,
  kBacklogs = 16,
  kReport = 20,
  kShareOffsets = 10,
  kLateAcknowledgement = 11,
  kMovedBatch = 14,
  kReadRecord = 17,
  kJoinTransaction = 21,
  kFollowerOffer = 24,
  kSendCommits = 25,
  kHasBegun = 29,
  kApplied = 30,
  kBarTopics = 31,
  kStatus = 32,
  kReplicaSizes = 33,
  kProbe = 45,
  kLinks = 46,
  kEntryCopies = 40,
  kClock = 48,
  kTellStall = 34,
  kHealth = 53,
  kCompacted = 70,
  kKnownTokens = 71,
  kUnknownProducers = 75,
  kExpiryLimits = 80,
  kExpire = 81,
  kSettingsStatus = 83,
  kFollowedBatches = 86,
  kTakenIds = 88,
  kLogStart = 90,
  kReportChildren = 91,
  kCheckChildren = 92,
  kResumeChildren = 93,
};

enum class CallStatus : std::uint8_t {
  kTaken = 0,
  kNotLeader = 1,      // ask somebody else
  kBusy = 2,           // ask again
  kNotUnderstood = 3,  // also for an answer that cannot be read
  kNoAnswer = 255,     // never sent: the broker cannot be reached, or is too slow
};

// Such a call is frequent. It takes the link of its caller's shard, and is served from the shard that reads the link.
template <class Call>
concept IsForAnyShard = Call::kIsForAnyShard;

// Of a call that has no fields, or an answer that has none.
struct NoFields {
  static void fields(auto&, auto&) {}
};

template <class Call>
using CallResult = Result<typename Call::Answer, CallStatus>;
template <class Call>
using CallDone = std::move_only_function<void(CallResult<Call>)>;

template <class Call>
Slice encode_call(const Call& call) {
  ByteWriter out;
  write_fields(out, PeerFields{}, kPeerCallVersion, Call::kKind, call);
  return out.take();
}

// None if the bytes are another call, or damaged.
template <class Call>
std::optional<Call> decode_call(Bytes bytes) {
  ByteReader in(bytes);
  std::uint8_t version = 0;
  PeerCall kind{};
  if (!read_fields(in, PeerFields{}, version, kind)) return std::nullopt;
  if (version != kPeerCallVersion || kind != Call::kKind) return std::nullopt;
  Call call{};
  if (!read_fields(in, PeerFields{}, call) || !in.at_end()) return std::nullopt;
  return call;
}

Slice encode_status(CallStatus status);
// Of the answer. kNotUnderstood if it has none.
CallStatus status_of(Bytes answer);

template <class Call>
Slice encode_answer(const CallResult<Call>& result) {
  if (!result) return encode_status(result.error());
  ByteWriter out;
  write_fields(out, PeerFields{}, kPeerCallVersion, CallStatus::kTaken, *result);
  return out.take();
}

template <class Call>
CallResult<Call> decode_answer(const std::optional<Slice>& bytes) {
  const CallStatus status = bytes ? status_of(bytes->bytes()) : CallStatus::kNoAnswer;
  if (status != CallStatus::kTaken) return unexpected(status);
  ByteReader in(bytes->bytes().subspan(2));
  typename Call::Answer answer{};
  if (!read_fields(in, PeerFields{}, answer) || !in.at_end()) return unexpected(CallStatus::kNotUnderstood);
  return answer;
}

// Serves the call on this broker. `done` runs once on `home`.
template <class Call>
void serve_here(ShardContext& home, Call call, CallDone<Call> done) {
  if constexpr (requires { call.partition; }) {
    const std::size_t shard = home.shard_of(call.partition);
    // Tasks of their own in both directions: nothing may be proposed while a log applies.
    home.post_to_shard(shard, [from = home.number(), call = std::move(call),
                               done = std::move(done)](ShardContext& at) mutable {
      serve(at, std::move(call), [&at, from, done = std::move(done)](CallResult<Call> result) mutable {
        at.post_to_shard(from, [result = std::move(result), done = std::move(done)](ShardContext&) mutable {
          done(std::move(result));
        });
      });
    });
  } else {
    serve(home, std::move(call), std::move(done));
  }
}

// Carries the bytes by way of shard 0. `done` runs on `home`; with nothing if no answer came.
enum class CallReturn : std::uint8_t { kAtOnce, kInOwnTask };
void send_call(ShardContext& home, NodeId node, Slice call, std::int64_t timeout_us, CallReturn answered,
               multiraft::CallDone done);

// Takes the call to a broker, which may be this one. `done` runs once on `home`.
template <class Call>
void ask_broker(ShardContext& home, NodeId node, Call call, CallDone<Call> done,
                std::int64_t timeout_us = kPeerCallTimeoutUs) {
  if (node == home.self()) return serve_here(home, std::move(call), std::move(done));
  multiraft::CallDone answered = [done = std::move(done)](const std::optional<Slice>& answer) mutable {
    done(decode_answer<Call>(answer));
  };
  if (IsForAnyShard<Call> && home.number() != 0 && home.raft().reaches(node))
    return home.raft().call(node, encode_call(call), timeout_us, std::move(answered));
  constexpr bool kIsForPartition = requires { call.partition; };
  send_call(home, node, encode_call(call), timeout_us,
            kIsForPartition ? CallReturn::kInOwnTask : CallReturn::kAtOnce, std::move(answered));
}

// Takes the call to the leader of `call.partition`. While no other leader is known, this broker serves it, so serve()
// has to check that it leads. `done` runs once on `home`, in a task of its own.
template <class Call>
void ask_leader(ShardContext& home, Call call, CallDone<Call> done,
                std::int64_t timeout_us = kPeerCallTimeoutUs) {
  const NodeId leader = home.other_leader_of(call.partition).node;
  ask_broker(home, leader == kNoNode ? home.self() : leader, std::move(call), std::move(done), timeout_us);
}

}  // namespace kontiki::broker
