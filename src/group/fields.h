// How members and offsets stand in commands and snapshots alike. Readers take hostile bytes: false, or a
// reader that is not ok(), means that no writer made them.
#pragma once

#include "base/bytes_io.h"
#include "group/types.h"

#include <optional>

namespace kontiki::group {

void write_bytes(ByteWriter& out, const Slice& bytes);
Slice read_bytes(ByteReader& in);  // a copy: it outlives the buffer that it came in

void write_partition(ByteWriter& out, const TopicPartition& partition);
TopicPartition read_partition(ByteReader& in);
inline constexpr std::size_t kPartitionBytesMin = 4 + 4;

void write_member(ByteWriter& out, const Member& member);
Member read_member(ByteReader& in);

void write_members(ByteWriter& out, const Members& members);
bool read_members(ByteReader& in, Members& members);

// `with_classic`: with Consumer::classic, which releases before feature level 5 cannot read.
void write_consumers(ByteWriter& out, const Consumers& consumers, bool with_classic);
bool read_consumers(ByteReader& in, Consumers& consumers, bool with_classic);

// `sent_after`: with Committed::sent, where it is above this; else 0. None: without.
void write_offsets(ByteWriter& out, const Offsets& offsets, std::optional<Index> sent_after = {});
bool read_offsets(ByteReader& in, Offsets& offsets, bool with_sent = false);

}  // namespace kontiki::group
