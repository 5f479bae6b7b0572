// The part of the peer protocol that carries raft's messages, with the entries that they name. Pure
// functions; see frame.h for the frames around it.
#pragma once

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "base/slice.h"
#include "model/entry.h"
#include "raft/message.h"

#include <optional>
#include <vector>

namespace kontiki::multiraft {

// A raft message and the entries that an AppendRequest among them names.
struct RaftMessage {
  LogId log_id;
  raft::Message message;
  std::vector<Entry> entries;
};
struct RaftMessages {
  std::vector<RaftMessage> messages;
};

// The pieces that follow a frame's meta section.
struct FramePayload {
  std::vector<Slice> pieces;
  std::size_t bytes = 0;
  std::uint32_t crc = 0;

  void add(const Slice& piece, std::optional<std::uint32_t> piece_crc = std::nullopt) {
    pieces.push_back(piece);
    bytes += piece.size();
    crc = crc32c(piece.bytes(), crc, piece_crc);
  }
};

// Appends to `meta`, and the entries' payloads, without a copy, to `payload`.
void write_raft_messages(ByteWriter& meta, const RaftMessages& messages, FramePayload& payload);
// False if that is not what write_raft_messages() makes, or a message does not fit its entries.
bool read_raft_messages(ByteReader& in, const Slice& payload, RaftMessages& messages);

}  // namespace kontiki::multiraft
