// A batch of `produce` before it is sent, and its outcome. Values.
#pragma once

#include "kafka/error.h"
#include "model/record_batch_builder.h"

#include <cstddef>
#include <cstdint>
#include <string>

namespace kontiki::commands {

// Below the default of max.message.bytes, also if compression makes it larger. A larger message is a batch of its own.
inline constexpr std::size_t kPackedBytesMax = 1'000'000;

struct PackedBatch {
  RecordBatchBuilder records;
  std::size_t content_bytes = 0;  // that the Sender counts for its records
  std::int64_t first_us = 0;      // when its first record came
  std::int64_t last_us = 0;
};

struct SettledBatch {
  std::size_t messages = 0;
  std::size_t content_bytes = 0;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  bool has_timed_out = false;  // it may have been written; `error` does not count
  std::string reason = {};
};

}  // namespace kontiki::commands
