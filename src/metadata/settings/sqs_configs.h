// The rows of the table of topic settings that hold what only SQS's protocol knows of a queue. Brokers act only on
// sqs.redrive.sources.
#pragma once

#include "metadata/settings/config_row.h"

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
inline constexpr std::string_view kSqsRedriveSources = "sqs.redrive.sources";
inline constexpr std::string_view kSqsRedrivePolicy = "sqs.redrive.policy";
inline constexpr std::string_view kSqsRedriveAllowPolicy = "sqs.redrive.allow.policy";
inline constexpr std::string_view kSqsPolicy = "sqs.policy";
inline constexpr std::string_view kSqsKmsKey = "sqs.kms.key";
inline constexpr std::string_view kSqsKmsReuse = "sqs.kms.reuse.seconds";
inline constexpr std::string_view kSqsSse = "sqs.sse";

inline constexpr std::string_view kAllSources = "*";

std::span<const TopicConfig> sqs_configs();

}  // namespace kontiki::metadata
