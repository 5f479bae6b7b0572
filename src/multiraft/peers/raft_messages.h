// The part of the peer protocol that carries raft's messages, with the entries that they name. Pure
// functions; see frame.h for the frames around it.
#pragma once

#include "base/bytes_io.h"
#include "base/pieces.h"
#include "base/slice.h"
#include "model/entry.h"
#include "raft/message.h"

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

// Appends to `meta`, and the entries' payloads to `payload`.
void write_raft_messages(ByteWriter& meta, const RaftMessages& messages, Pieces& payload);
// False if that is not what write_raft_messages() makes, or a message does not fit its entries.
bool read_raft_messages(ByteReader& in, const Slice& payload, RaftMessages& messages);

}  // namespace kontiki::multiraft
