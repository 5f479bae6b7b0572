// Questions about the offsets of a topic's partitions. Used by the client commands on the command's thread, which they block.
#pragma once

#include "client/connection/client.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::client {

enum class OffsetKind : std::uint8_t { kEarliest, kLatest };
// The offset of each of `partitions`, in their order; -1 where it could not be learnt.
std::vector<std::int64_t> query_offsets(Client& client, const std::string& topic,
                                        const std::vector<std::int32_t>& partitions, OffsetKind kind);
// The first offset of each partition whose message is not older than `timestamp_ms`; the end if all are
// older.
Outcome<std::vector<std::int64_t>> query_offsets_at(Client& client, const std::string& topic,
                                                    const std::vector<std::int32_t>& partitions,
                                                    std::int64_t timestamp_ms);

// From where on each partition has `count` messages, or as many as it has. Offsets do not tell: transactions and
// compaction leave gaps, so the messages are looked at. Above kMessagesSought it goes by the offsets.
inline constexpr std::int64_t kMessagesSought = 10'000;
std::vector<std::int64_t> offsets_of_last(Client& client, const std::string& topic,
                                          const std::vector<std::int32_t>& partitions, std::int64_t count);

}  // namespace kontiki::client
