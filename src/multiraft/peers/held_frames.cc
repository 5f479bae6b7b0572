#include "multiraft/peers/held_frames.h"

#include "multiraft/peers/frame_fields.h"
#include "storage/codec.h"

#include <array>

namespace kontiki::multiraft {

void write_held_wanted(ByteWriter& meta, const HeldWanted& wanted) {
  put(meta, wanted.log_id);
  put(meta, wanted.from);
  put(meta, wanted.to);
  meta.fixed(wanted.number);
  put(meta, wanted.after);
}

HeldWanted read_held_wanted(ByteReader& meta) {
  return {take_log_id(meta), take_node(meta), take_node(meta), meta.fixed<std::uint64_t>(), take_index(meta)};
}

void write_held_entries(ByteWriter& meta, const HeldEntries& held, Pieces& payload) {
  put(meta, held.log_id);
  put(meta, held.from);
  put(meta, held.to);
  put(meta, held.piece.after);
  put(meta, held.piece.reached);
  meta.fixed(static_cast<std::uint32_t>(held.piece.entries.size()));
  for (const Entry& entry : held.piece.entries) {
    std::array<std::byte, storage::kEntryHeaderBytes> header{};
    storage::encode_entry_header(entry.header, header.data());
    meta.raw(header);
    meta.fixed(static_cast<std::uint32_t>(entry.payload.size()));
    payload.add(entry.payload);
  }
}

std::optional<HeldEntries> read_held_entries(ByteReader& meta, const Slice& payload) {
  HeldEntries held{take_log_id(meta), take_node(meta), take_node(meta), {take_index(meta), take_index(meta)}};
  std::size_t at = 0;
  for (std::size_t left = meta.count(storage::kEntryHeaderBytes + 4); left > 0; --left) {
    const auto header = storage::decode_entry_header(meta);
    const auto bytes = meta.fixed<std::uint32_t>();
    if (!header || bytes > payload.size() - at) return std::nullopt;
    held.piece.entries.push_back({*header, payload.sub(at, bytes)});
    at += bytes;
  }
  if (at != payload.size()) return std::nullopt;
  return held;
}

}  // namespace kontiki::multiraft
