// SetUnfinished (Kontiki's API key 32023, version 0): gives a stretch of a partition the state that ListUnfinished has
// told, for a restore. Send it to the partition's leader, after AlterShareGroupOffsets. It takes the right
// to read the group and the topic. It leaves finished and locked records alone, and may be repeated.
#pragma once

#include "kafka/messages/list_unfinished.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct SetUnfinishedRequest {
  std::string group_id;
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t from_offset = 0;
  std::int64_t end_offset = 0;
  std::vector<UnfinishedRun>
      runs;  // rising; all other offsets from from_offset to before end_offset become finished
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const SetUnfinishedRequest&, const SetUnfinishedRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("group_id", group_id);
    v("topic", topic);
    v("partition", partition);
    v("from_offset", from_offset);
    v("end_offset", end_offset);
    v("runs", runs);
    v("timeout_ms", timeout_ms);
  }
};

struct SetUnfinishedResponse {
  ErrorCode error_code =
      ErrorCode::kNone;  // INVALID_REQUEST: the runs do not rise, or leave the stretch or the log

  friend bool operator==(const SetUnfinishedResponse&, const SetUnfinishedResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
  }
};

}  // namespace kontiki::kafka
