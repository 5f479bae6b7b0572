// The headers that Kafka's share groups (KIP-1191), Kafka Connect and Spring put on a dead letter. Pure.
#pragma once

#include "base/uuid.h"
#include "model/record_batch.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka {

inline constexpr std::string_view kShareLetterPrefix = "__dlq.errors.";
inline constexpr std::string_view kLetterTopicHeader = "__dlq.errors.topic";
inline constexpr std::string_view kLetterOffsetHeader = "__dlq.errors.offset";
// Kafka does not write these.
inline constexpr std::string_view kLetterTopicIdHeader = "__dlq.errors.topic.id";
// The letter of a queue's job has that job's timestamp here.
inline constexpr std::string_view kLetterAddedHeader = "__dlq.errors.timestamp";
inline constexpr std::string_view kLetterReasonHeader = "__dlq.errors.reason";  // the worker's
inline constexpr std::string_view kLetterOutputHeader = "__dlq.errors.output";  // the end of the worker's
inline constexpr std::string_view kLetterHopsHeader =
    "__dlq.errors.hops";  // letters before this one, in a chain

struct DeadLetter {
  // The place of its record. Empty and -1 where the headers do not say.
  std::string topic;
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  std::optional<Uuid> topic_id;  // none: the letter has no such header. Zero matches no topic.
  std::string group;             // the share group that gave the record up; empty if the headers do not say
  std::string cause;             // one line of UTF-8
  std::string reason;            // likewise: the worker's, or else the cause
  std::string output;            // the end of the worker's output, in any bytes
  std::string first_topic;       // if its record was a letter itself: the topic in which the job failed first
  std::int64_t redrives = 0;     // how often the record was sent back before; a pointer does not tell
  bool is_pointer = false;       // the content was not copied and is still at the origin
};
using HeaderTexts = std::vector<std::pair<std::string_view, std::optional<std::string_view>>>;
// `has_content`: the letter has a key or a value.
DeadLetter read_dead_letter(const HeaderTexts& headers, bool has_content);
DeadLetter read_dead_letter(const RecordBatchView::Record& record);

// Whether the header was added when the record became a dead letter.
bool is_dead_letter_header(std::string_view name);

// The letter of a letter keeps the headers of that one: __dlq.errors.X becomes __dlq.errors.earlier.X. None if `name`,
// which has kShareLetterPrefix, is too deep for that.
std::optional<std::string> as_earlier_header(std::string_view name);
// The reverse. None for any other header.
std::optional<std::string> from_earlier_header(std::string_view name);

// The share group whose start offsets say which letters of the topic are sent back or dropped.
std::string redrive_group(std::string_view topic);
inline constexpr std::string_view kRedriveGroupPrefix = "kontiki-dlq.";

}  // namespace kontiki::kafka
