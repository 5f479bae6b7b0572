// The rows of the table of topic settings that hold what only SQS's protocol knows of a queue. No broker acts on them.
#pragma once

#include "metadata/config_row.h"

#include <span>
#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kSqsDelay = "sqs.delay.seconds";
inline constexpr std::string_view kSqsWait = "sqs.wait.seconds";
inline constexpr std::string_view kSqsMessageBytes = "sqs.message.bytes";
inline constexpr std::string_view kSqsByContent = "sqs.deduplication.by.content";
inline constexpr std::string_view kSqsScope = "sqs.deduplication.scope";
inline constexpr std::string_view kSqsThroughput = "sqs.throughput.limit";
inline constexpr std::string_view kSqsTags = "sqs.tags";
inline constexpr std::string_view kSqsCreated = "sqs.created.seconds";
inline constexpr std::string_view kSqsModified = "sqs.modified.seconds";
inline constexpr std::string_view kSqsMove = "sqs.move.task";
inline constexpr std::string_view kSqsMoveCancelled = "sqs.move.cancelled";

std::span<const TopicConfig> sqs_configs();

}  // namespace kontiki::metadata
