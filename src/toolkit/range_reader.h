// Reads fixed ranges of offsets. It blocks the command's thread.
#pragma once

#include "kafka_client/lost_offsets.h"
#include "toolkit/client.h"
#include "toolkit/offsets.h"
#include "toolkit/record_format.h"
#include "toolkit/shared.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::toolkit {

// The view is valid as long as the message.
RecordView view_of(const rd_kafka_message_t& message);

// Returns whether the reading goes on.
using RecordVisitor = std::function<Outcome<bool>(const RecordView&)>;
// Learns what a reading finds beside the records. Each range lies within those that are read.
struct RangeWatch {
  kafka_client::LostOffsets& lost;
  std::function<void(std::int32_t partition, OffsetRange)> on_deleted;  // by retention or a trim
  std::function<void(Bytes batches, OffsetRange)> on_batches;
};
// Visits the committed records of the ranges, each partition in order. Returns the number of offsets that retention or a
// trim deleted before they were read. Fails if no broker sends anything for 30 s. It fails at a lost offset, unless
// `watch` takes it.
Outcome<std::size_t> read_ranges(Session& session, const std::string& topic, const OffsetRanges& ranges,
                                 const RecordVisitor& visit,
                                 kafka_client::Isolation isolation = kafka_client::Isolation::kCommitted,
                                 const RangeWatch* watch = nullptr);

// The offset in each partition from which it has `count` messages, or all that it has. Transactions and compaction leave
// gaps, so the messages are read and counted. Above kMessagesSought the offsets are counted instead.
inline constexpr std::int64_t kMessagesSought = 10'000;
Outcome<std::vector<std::int64_t>> offsets_of_last(Client& client, const std::string& topic,
                                                   const std::vector<std::int32_t>& partitions,
                                                   std::int64_t count);

}  // namespace kontiki::toolkit
