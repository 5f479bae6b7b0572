// ListUnfinished (Kontiki's API key 32022, version 0): one page of the records that a share group has not finished in a
// partition, for a backup. Send it to the partition's leader. It takes the right to describe the group
// and the topic.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

// Unfinished records in a row that have the same state. It may cover markers and aborted records.
struct UnfinishedRun {
  // As due_ms of one job without a delivery: its delay is over, whatever its record says.
  static constexpr std::int64_t kDueAlready = 1;
  static constexpr std::int64_t kLastTurn = 0xfffffffe;  // of a job that keeps its place

  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;  // so far
  std::int64_t due_ms = 0;          // the end of a back-off, since 1970; otherwise 0
  // In a run of one job: its place among the jobs of its key lies just before this offset. -1: at its own.
  std::int64_t rank_offset = -1;
  std::int64_t rank_turn = 0;  // orders the jobs with the same rank_offset

  friend bool operator==(const UnfinishedRun&, const UnfinishedRun&) = default;
  template <class V>
  void fields(V& v) {
    v("first_offset", first_offset);
    v("last_offset", last_offset);
    v("delivery_count", delivery_count);
    v("due_ms", due_ms);
    v.tagged("rank_offset", rank_offset, 0, since(0), std::int64_t{-1});
    v.tagged("rank_turn", rank_turn, 1, since(0), std::int64_t{0});
  }
};

inline constexpr std::size_t kUnfinishedRunsMax = 2000;  // of a page

struct ListUnfinishedRequest {
  std::string group_id;
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t from_offset = 0;
  std::int32_t timeout_ms = 4000;
  // This is from_offset of the listing's first page. The leader needs it to keep followers behind their members.
  // A queue with unfinished followers answers UNSUPPORTED_VERSION without it, since an older client would lose the batches.
  std::int64_t first_offset = -1;
  // A queue with steps or child jobs answers UNSUPPORTED_VERSION without it, since an older client would lose them.
  bool knows_steps = false;

  friend bool operator==(const ListUnfinishedRequest&, const ListUnfinishedRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("group_id", group_id);
    v("topic", topic);
    v("partition", partition);
    v("from_offset", from_offset);
    v("timeout_ms", timeout_ms);
    v.tagged("first_offset", first_offset, 0, since(0), std::int64_t{-1});
    v.tagged("knows_steps", knows_steps, 1, since(0), false);
  }
};

struct ListUnfinishedResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<UnfinishedRun>
      runs;  // rising; all other offsets from from_offset to before end_offset are finished
  std::int64_t end_offset = 0;  // the next page begins here
  // Some jobs wait outside the group's state, where a level below 7 has put them. Only ListDelayed shows those.
  bool has_jobs_aside = false;

  friend bool operator==(const ListUnfinishedResponse&, const ListUnfinishedResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("runs", runs);
    v("end_offset", end_offset);
    v("has_jobs_aside", has_jobs_aside);
  }
};

}  // namespace kontiki::kafka
