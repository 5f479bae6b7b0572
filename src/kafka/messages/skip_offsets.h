// SkipOffsets (Kontiki's API key 32070): raises the end of a partition by a gap without messages. A restore sends it to the
// partition's leader. It has version 0, needs the permission to alter the topic's settings, and may be repeated.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>

namespace kontiki::kafka {

struct SkipOffsetsRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t end_offset = 0;  // a partition that has reached it stays as it is
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const SkipOffsetsRequest&, const SkipOffsetsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("end_offset", end_offset);
    v("timeout_ms", timeout_ms);
  }
};

struct SkipOffsetsResponse {
  // OFFSET_OUT_OF_RANGE: the end is negative, or above 2^52. POLICY_VIOLATION: the topic is a mirror's copy.
  ErrorCode error_code = ErrorCode::kNone;

  friend bool operator==(const SkipOffsetsResponse&, const SkipOffsetsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
  }
};

}  // namespace kontiki::kafka
