// The peer protocol: the frames between brokers. Little-endian; exact bytes in docs/format/peer.md. A frame
// carries the messages of many replicas at once. The bytes of entries follow the frame's meta section unchanged
// and are shared, not copied, on both sides. Frames come from the network: every length is checked before
// use.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "env/network.h"
#include "model/entry.h"
#include "multiraft/leadership/leader_table.h"
#include "multiraft/peers/held_frames.h"
#include "multiraft/peers/raft_messages.h"
#include "multiraft/peers/roster.h"
#include "raft/message.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

namespace kontiki::multiraft {

inline constexpr std::uint32_t kPeerMagic = 0x504b4e4b;  // "KNKP"
inline constexpr std::uint16_t kPeerVersion = 4;
// u32 length of the body, u32 CRC-32C of the body. The body starts with u8 type, u32 length of the meta
// section.
inline constexpr std::size_t kFrameHeaderBytes = 8;

// First frame of a link, from the node that connected.
struct Hello {
  std::uint32_t magic = kPeerMagic;
  std::uint16_t version = kPeerVersion;
  NodeId node;                // broker id
  NodeId slot;                // seed slot; `node` if it is no seed
  NodeId to_slot;             // whom the sender believes to have reached
  Uuid cluster_id;            // zero while unknown
  Uuid incarnation;           // of the data folder
  std::uint64_t process = 0;  // differs for every start of the process
  std::uint64_t seeds_hash = 0;
  std::uint32_t shard = 0;  // of the sender: whose replicas' messages come on this link
  // Where it is reached. A seed says so only with a roster.
  env::Address address = {};
  SharedRoster roster = {};  // the sender's, if it has one
  Slice padding = {};        // zeros, which the receiver ignores
};
// The answer. A link carries nothing else in this direction.
struct HelloReply {
  bool accepted = false;
  NodeId node;
  std::string reason;        // why it was refused
  SharedRoster roster = {};  // with a refusal, for a broker of this cluster or an abandoned one
};
// The sender's roster has retired a folder. Sent on every link, before anything that follows from that.
struct NewRoster {
  SharedRoster roster;  // not null
};
struct Heartbeat {
  std::uint64_t founding = 0;  // what the sender calls the founding of the log of all seeds; 0 = nothing yet
};
struct Leaderships {
  std::vector<Leadership> leaderships;
};
// A piece of the state that a member needs whose next entry lies before the log's start.
struct SnapshotTransfer {
  LogId log_id;
  NodeId from;
  NodeId to;
  Term term;       // the leader's
  LogStart start;  // the receiver's log starts after it
  Index applied;   // the state is that after this entry
  Configuration configuration;
  std::uint64_t number = 0;  // of the offer, which the answers name
  std::uint64_t bytes = 0;   // of the whole state
  std::uint64_t at = 0;      // where in it this piece begins
  Slice state;               // the piece
  bool has_held = false;     // the receiver fetches the held entries before it installs the snapshot
};
// The answer to every piece but the last.
struct SnapshotWanted {
  LogId log_id;
  NodeId from;
  NodeId to;
  std::uint64_t number = 0;
  std::uint64_t at = 0;  // where the next piece begins
};
struct SnapshotDone {
  LogId log_id;
  NodeId from;
  NodeId to;
  std::uint64_t number = 0;
  bool installed = false;
};
struct Call {
  std::uint64_t id = 0;
  Slice request;
};
struct Answer {
  std::uint64_t id = 0;
  Slice answer;
};
// The first and only frame of a connection that goes on in the Kafka protocol. A broker opens it for a client of its
// HTTP port, whose login it has checked.
struct Relay {
  Uuid cluster_id;
  std::uint64_t seeds_hash = 0;
  NodeId to;                             // broker id
  std::string user;                      // empty: the client needs no login
  std::string remote;                    // "host:port" of the client
  std::vector<std::string> groups = {};  // of the user's token
};

using Frame =
    std::variant<Hello, HelloReply, Heartbeat, RaftMessages, Leaderships, SnapshotTransfer, SnapshotDone,
                 Call, Answer, SnapshotWanted, Relay, HeldWanted, HeldEntries, NewRoster>;

// The frame as pieces to send, header included.
std::vector<Slice> encode_frame(const Frame& frame);

struct FrameHeader {
  std::uint32_t length = 0;
  std::uint32_t crc = 0;
};
// None if the length is out of bounds: the stream is not to be trusted further.
std::optional<FrameHeader> decode_frame_header(const Slice& bytes);

enum class FrameError : std::uint8_t { kBadCrc, kMalformed, kUnknownType };
const char* to_string(FrameError error);
Result<Frame, FrameError> decode_frame(const FrameHeader& header, const Slice& body);

}  // namespace kontiki::multiraft
