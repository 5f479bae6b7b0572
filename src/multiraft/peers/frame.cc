#include "multiraft/peers/frame.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "multiraft/configuration_codec.h"
#include "multiraft/peers/frame_fields.h"
#include "multiraft/peers/raft_messages.h"
#include "raft/quorum.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kOwnCrcBytesMin = 8u << 10;  // of a payload; a smaller one is read again faster

constexpr std::uint8_t kGreetingHasRoster = 1;  // the first byte of its payload

enum class Type : std::uint8_t {
  kHello = 1,
  kHelloReply,
  kHeartbeat,
  kRaftMessages,
  kLeaderships,
  kSnapshotTransfer,
  kSnapshotDone,
  kCall,
  kAnswer,
  kSnapshotWanted,
  kRelay,
  kHeldWanted,
  kHeldEntries,
  kNewRoster
};

// It stands in the payload, at which a version without rosters does not look.
void add_roster(Pieces& payload, const SharedRoster& roster, ByteWriter before = {}) {
  if (roster == nullptr) return;
  write_roster(before, *roster);
  payload.add(before.take());
}

// Writes a frame's meta section and collects the payload pieces that follow it.
struct FrameWriter {
  ByteWriter& meta;
  Pieces& payload;

  Type operator()(const Hello& f) const {
    meta.fixed(f.magic);
    meta.fixed(f.version);
    put(meta, f.node);
    put(meta, f.slot);
    put(meta, f.to_slot);
    meta.uuid(f.cluster_id);
    meta.uuid(f.incarnation);
    meta.fixed(f.process);
    meta.fixed(f.seeds_hash);
    meta.fixed(f.shard);
    if (f.slot >= NodeId(0)) {
      meta.text(f.address.host);
      meta.fixed(f.address.port);
    }
    ByteWriter address;
    address.fixed(kGreetingHasRoster);
    address.text(f.address.host);
    address.fixed(f.address.port);
    add_roster(payload, f.roster, std::move(address));
    payload.add(f.padding);
    return Type::kHello;
  }
  Type operator()(const HelloReply& f) const {
    put(meta, f.accepted);
    put(meta, f.node);
    meta.text(f.reason);
    add_roster(payload, f.roster);
    return Type::kHelloReply;
  }
  Type operator()(const NewRoster& f) const {
    add_roster(payload, f.roster);
    return Type::kNewRoster;
  }
  Type operator()(const Heartbeat& f) const {
    meta.fixed(f.founding);
    return Type::kHeartbeat;
  }
  Type operator()(const RaftMessages& f) const {
    write_raft_messages(meta, f, payload);
    return Type::kRaftMessages;
  }
  Type operator()(const Leaderships& f) const {
    meta.fixed(static_cast<std::uint32_t>(f.leaderships.size()));
    for (const Leadership& l : f.leaderships) {
      put(meta, l.log_id);
      put(meta, l.term);
      put(meta, l.leader);
      put(meta, l.in_sync);
    }
    return Type::kLeaderships;
  }
  Type operator()(const SnapshotTransfer& f) const {
    put(meta, f.log_id);
    put(meta, f.from);
    put(meta, f.to);
    put(meta, f.term);
    put(meta, f.start.index);
    put(meta, f.start.term);
    meta.fixed(f.start.next_offset.value);
    put(meta, f.applied);
    put(meta, f.configuration);
    meta.fixed(f.number);
    meta.fixed(f.bytes);
    meta.fixed(f.at);
    if (f.has_held) put(meta, f.has_held);
    payload.add(f.state);
    return Type::kSnapshotTransfer;
  }
  Type operator()(const SnapshotWanted& f) const {
    put(meta, f.log_id);
    put(meta, f.from);
    put(meta, f.to);
    meta.fixed(f.number);
    meta.fixed(f.at);
    return Type::kSnapshotWanted;
  }
  Type operator()(const SnapshotDone& f) const {
    put(meta, f.log_id);
    put(meta, f.from);
    put(meta, f.to);
    meta.fixed(f.number);
    put(meta, f.installed);
    return Type::kSnapshotDone;
  }
  Type operator()(const HeldWanted& f) const {
    write_held_wanted(meta, f);
    return Type::kHeldWanted;
  }
  Type operator()(const HeldEntries& f) const {
    write_held_entries(meta, f, payload);
    return Type::kHeldEntries;
  }
  Type operator()(const Call& f) const {
    meta.fixed(f.id);
    payload.add(f.request);
    return Type::kCall;
  }
  Type operator()(const Answer& f) const {
    meta.fixed(f.id);
    payload.add(f.answer);
    return Type::kAnswer;
  }
  Type operator()(const Relay& f) const {
    meta.uuid(f.cluster_id);
    meta.fixed(f.seeds_hash);
    put(meta, f.to);
    meta.text(f.user);
    meta.text(f.remote);
    if (!f.groups.empty()) meta.fixed(static_cast<std::uint32_t>(f.groups.size()));
    for (const std::string& group : f.groups) meta.text(group);
    return Type::kRelay;
  }
};

Hello take_hello(ByteReader& in) {
  Hello f;
  f.magic = in.fixed<std::uint32_t>();
  f.version = in.fixed<std::uint16_t>();
  f.node = take_node(in);
  f.slot = take_node(in);
  f.to_slot = take_node(in);
  f.cluster_id = in.uuid();
  f.incarnation = in.uuid();
  f.process = in.fixed<std::uint64_t>();
  f.seeds_hash = in.fixed<std::uint64_t>();
  if (f.version != kPeerVersion) return f;
  f.shard = in.fixed<std::uint32_t>();
  if (f.slot >= NodeId(0)) {
    f.address.host = in.text();
    f.address.port = in.fixed<std::uint16_t>();
  }
  return f;
}

// The frame with the roster that comes next in its payload. Bytes behind that are ignored.
template <class WithRoster>
Result<Frame, FrameError> take_roster(WithRoster frame, ByteReader rest) {
  frame.roster = read_roster(rest);
  if (frame.roster == nullptr) return unexpected(FrameError::kMalformed);
  return frame;
}

Result<Frame, FrameError> take_greeting(ByteReader& in, const Slice& payload) {
  Hello f = take_hello(in);
  ByteReader rest(payload.bytes());
  if (f.version != kPeerVersion || rest.fixed<std::uint8_t>() != kGreetingHasRoster) return f;
  f.address.host = rest.text();
  f.address.port = rest.fixed<std::uint16_t>();
  return take_roster(std::move(f), rest);
}

// Entries' headers stand in the meta section, their bytes one after the other in `payload`.
Leaderships take_leaderships(ByteReader& in) {
  Leaderships f;
  f.leaderships.resize(in.count(8 + 8 + 4 + 4));
  for (Leadership& l : f.leaderships) {
    l.log_id = take_log_id(in);
    l.term = take_term(in);
    l.leader = take_node(in);
    l.in_sync = read_nodes(in);
  }
  return f;
}

SnapshotTransfer take_snapshot_transfer(ByteReader& in, const Slice& payload) {
  SnapshotTransfer f;
  f.log_id = take_log_id(in);
  f.from = take_node(in);
  f.to = take_node(in);
  f.term = take_term(in);
  f.start.index = take_index(in);
  f.start.term = take_term(in);
  f.start.next_offset = Offset(in.fixed<std::int64_t>());
  f.applied = take_index(in);
  f.configuration = read_configuration(in);
  f.number = in.fixed<std::uint64_t>();
  f.bytes = in.fixed<std::uint64_t>();
  f.at = in.fixed<std::uint64_t>();
  f.has_held = in.left() != 0 && take_bool(in);
  f.state = payload;
  return f;
}

Relay take_relay_frame(ByteReader& in) {
  Relay f{in.uuid(), in.fixed<std::uint64_t>(), take_node(in), in.text(), in.text()};
  if (in.left() == 0) return f;
  for (std::size_t left = in.count(4); left > 0; --left) f.groups.push_back(in.text());
  return f;
}

Result<Frame, FrameError> take_frame(Type type, ByteReader& in, const Slice& payload) {
  switch (type) {
    case Type::kHello:
      return take_greeting(in, payload);
    case Type::kHelloReply: {
      HelloReply f;
      f.accepted = take_bool(in);
      f.node = take_node(in);
      f.reason = in.text();
      if (payload.empty()) return f;
      return take_roster(std::move(f), ByteReader(payload.bytes()));
    }
    case Type::kNewRoster:
      return take_roster(NewRoster{}, ByteReader(payload.bytes()));
    case Type::kHeartbeat:
      return Heartbeat{in.fixed<std::uint64_t>()};
    case Type::kRaftMessages: {
      RaftMessages f;
      if (!read_raft_messages(in, payload, f)) return unexpected(FrameError::kMalformed);
      return f;
    }
    case Type::kLeaderships:
      return take_leaderships(in);
    case Type::kSnapshotTransfer: {
      SnapshotTransfer f = take_snapshot_transfer(in, payload);
      if (!raft::is_valid(f.configuration)) return unexpected(FrameError::kMalformed);
      return f;
    }
    case Type::kSnapshotWanted: {
      SnapshotWanted f;
      f.log_id = take_log_id(in);
      f.from = take_node(in);
      f.to = take_node(in);
      f.number = in.fixed<std::uint64_t>();
      f.at = in.fixed<std::uint64_t>();
      return f;
    }
    case Type::kSnapshotDone: {
      SnapshotDone f;
      f.log_id = take_log_id(in);
      f.from = take_node(in);
      f.to = take_node(in);
      f.number = in.fixed<std::uint64_t>();
      f.installed = take_bool(in);
      return f;
    }
    case Type::kCall:
      return Call{in.fixed<std::uint64_t>(), payload};
    case Type::kAnswer:
      return Answer{in.fixed<std::uint64_t>(), payload};
    case Type::kRelay:
      return take_relay_frame(in);
    case Type::kHeldWanted:
      return read_held_wanted(in);
    case Type::kHeldEntries: {
      auto held = read_held_entries(in, payload);
      if (!held) return unexpected(FrameError::kMalformed);
      return std::move(*held);
    }
  }
  return unexpected(FrameError::kUnknownType);
}

Result<Frame, FrameError> take_whole_frame(const Slice& body) {
  ByteReader in(body.bytes());
  const auto type = static_cast<Type>(in.fixed<std::uint8_t>());
  const auto meta_bytes = in.fixed<std::uint32_t>();
  ByteReader meta(in.raw(meta_bytes));
  if (!in.ok()) return unexpected(FrameError::kMalformed);
  auto frame = take_frame(type, meta, body.sub(body.size() - in.left()));
  // What a newer node adds to its greeting is no reason not to tell it why it is refused.
  const auto* hello = frame ? std::get_if<Hello>(&*frame) : nullptr;
  const bool is_foreign = hello != nullptr && hello->version != kPeerVersion;
  if (frame && !meta.at_end() && !is_foreign) return unexpected(FrameError::kMalformed);
  return frame;
}

// The CRC of the body that holds these messages. Large entries keep their part of it for the log.
std::uint32_t crc_by_entries(Bytes body, RaftMessages& frame) {
  std::uint32_t crc = 0;
  for (RaftMessage& message : frame.messages)
    for (Entry& entry : message.entries) {
      if (entry.payload.size() < kOwnCrcBytesMin) continue;
      const auto before = static_cast<std::size_t>(entry.payload.data() - body.data());
      entry.payload_crc = crc32c(entry.payload.bytes());
      crc = crc32c(entry.payload.bytes(), crc32c(body.first(before), crc), entry.payload_crc);
      body = body.subspan(before + entry.payload.size());
    }
  return crc32c(body, crc);
}

}  // namespace

const char* to_string(FrameError error) {
  switch (error) {
    case FrameError::kBadCrc:
      return "checksum does not match";
    case FrameError::kMalformed:
      return "malformed frame";
    case FrameError::kUnknownType:
      return "unknown frame type";
  }
  return "unknown error";
}

std::vector<Slice> encode_frame(const Frame& frame) {
  ByteWriter meta;
  Pieces payload;
  const Type type = std::visit(FrameWriter{meta, payload}, frame);

  ByteWriter head;
  head.fixed(std::uint32_t{0});  // length and CRC, patched below
  head.fixed(std::uint32_t{0});
  head.fixed(static_cast<std::uint8_t>(type));
  head.fixed(static_cast<std::uint32_t>(meta.size()));
  head.raw(meta.bytes());
  const std::size_t length = head.size() - kFrameHeaderBytes + payload.bytes();
  const std::uint32_t crc =
      crc32c_join(crc32c(head.bytes().subspan(kFrameHeaderBytes)), payload.crc(), payload.bytes());

  std::vector<Slice> pieces = payload.take();
  if (!pieces.empty() && pieces.front().size() <= Pieces::kCopiedBytesMax) {
    head.raw(pieces.front().bytes());
    pieces.erase(pieces.begin());
  }

  CHECK(length <= limits::kPeerFrameBytesMax, "a frame outgrew its bound");
  const auto length32 = static_cast<std::uint32_t>(length);
  std::memcpy(head.data(), &length32, sizeof length32);
  std::memcpy(head.data() + sizeof length32, &crc, sizeof crc);
  pieces.insert(pieces.begin(), head.take());
  return pieces;
}

std::optional<FrameHeader> decode_frame_header(const Slice& bytes) {
  ByteReader in(bytes.bytes());
  FrameHeader header;
  header.length = in.fixed<std::uint32_t>();
  header.crc = in.fixed<std::uint32_t>();
  constexpr std::size_t kBodyBytesMin = 1 + 4;
  if (!in.at_end() || header.length < kBodyBytesMin || header.length > limits::kPeerFrameBytesMax)
    return std::nullopt;
  return header;
}

Result<Frame, FrameError> decode_frame(const FrameHeader& header, const Slice& body) {
  if (body.size() != header.length) return unexpected(FrameError::kBadCrc);
  auto frame = take_whole_frame(body);
  auto* messages = frame ? std::get_if<RaftMessages>(&*frame) : nullptr;
  const std::uint32_t crc =
      messages == nullptr ? crc32c(body.bytes()) : crc_by_entries(body.bytes(), *messages);
  if (crc != header.crc) return unexpected(FrameError::kBadCrc);
  return frame;
}

}  // namespace kontiki::multiraft
