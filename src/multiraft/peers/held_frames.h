// The frames by which a member fetches the held entries of a snapshot's log. They exist only for logs with held
// segments. Bytes: docs/format/peer.md. Values and pure functions.
#pragma once

#include "base/bytes_io.h"
#include "base/pieces.h"
#include "model/ids.h"
#include "storage/held/held_types.h"

#include <cstdint>
#include <optional>

namespace kontiki::multiraft {

struct HeldWanted {
  LogId log_id;
  NodeId from;
  NodeId to;
  std::uint64_t number = 0;  // of the offer
  Index after;               // the member has all that it needs up to here
};
struct HeldEntries {
  LogId log_id;
  NodeId from;
  NodeId to;
  storage::HeldPiece piece;
};

void write_held_wanted(ByteWriter& meta, const HeldWanted& wanted);
HeldWanted read_held_wanted(ByteReader& meta);
void write_held_entries(ByteWriter& meta, const HeldEntries& held, Pieces& payload);
// None if a header is impossible, or the lengths do not add up to the payload.
std::optional<HeldEntries> read_held_entries(ByteReader& meta, const Slice& payload);

}  // namespace kontiki::multiraft
