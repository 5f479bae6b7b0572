// The headers of a record in the topic results.QUEUE. Its key is the job's id, its value the result, and its timestamp the
// time of the acceptance. Pure. Format: docs/format/results.md.
#pragma once

#include "base/uuid.h"
#include "model/record_batch.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka {

inline constexpr std::string_view kResultJobHeader = "__result.job";
inline constexpr std::string_view kResultErrorHeader = "__result.error";
// A member of a batch has this header, without a value, if the key is its unique id.
inline constexpr std::string_view kResultUniqueHeader = "__result.unique";

// The value of kResultJobHeader.
struct ResultJob {
  Uuid queue_id = {};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;  // -1: the job's record was deleted before its result was written
  std::int16_t deliveries = 0;

  static std::optional<ResultJob> parse(std::string_view text);
  static std::optional<ResultJob> of(const RecordBatchView::Record& record);
  std::string text() const;
  friend bool operator==(const ResultJob&, const ResultJob&) = default;
};

// The name by which ListJobs finds the result of a job.
std::string result_origin(std::int32_t partition, std::int64_t offset);

}  // namespace kontiki::kafka
