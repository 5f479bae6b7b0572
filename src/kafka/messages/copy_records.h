// CopyRecords (Kontiki's API key 32034, version 0): a puller appends what it has fetched with read_committed to partitions
// of copies, or asks for their positions. Send it to their leader. It takes the right to alter the
// cluster, and may be repeated. The answer comes when all that was taken is committed.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct CopyRecordsRequest {
  struct Aborted {
    std::int64_t producer_id = 0;
    std::int64_t first_offset = 0;

    friend bool operator==(const Aborted&, const Aborted&) = default;
    template <class V>
    void fields(V& v) {
      v("producer_id", producer_id);
      v("first_offset", first_offset);
    }
  };
  struct Partition {
    Uuid topic_id = {};  // of the copy
    std::int32_t partition = 0;
    // The offset of the fetch. The records count only if it is the copy's end, or below it, or at most source_start.
    std::int64_t fetch_offset = -1;
    std::int64_t source_start = -1;     // the source's log start offset; -1: not known
    Slice records = {};                 // as fetched: the last batch may be cut
    std::vector<Aborted> aborted = {};  // as fetched

    friend bool operator==(const Partition&, const Partition&) = default;
    template <class V>
    void fields(V& v) {
      v("topic_id", topic_id);
      v("partition", partition);
      v("fetch_offset", fetch_offset);
      v("source_start", source_start);
      v("records", records);
      v("aborted", aborted);
    }
  };

  std::vector<Partition> partitions = {};
  std::int32_t timeout_ms = 10'000;

  friend bool operator==(const CopyRecordsRequest&, const CopyRecordsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("partitions", partitions);
    v("timeout_ms", timeout_ms);
  }
};

struct CopyRecordsResponse {
  struct Partition {
    // Try again: NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, REQUEST_TIMED_OUT,
    // NOT_ENOUGH_REPLICAS (full disks). OFFSET_OUT_OF_RANGE: fetch at end_offset. POLICY_VIOLATION: it is promoted, stopped or
    // no copy. CORRUPT_MESSAGE, INVALID_RECORD and UNSUPPORTED_FOR_MESSAGE_FORMAT: the batch at end_offset is refused.
    ErrorCode error_code = ErrorCode::kNone;
    std::string error_message = {};
    // By what is committed; -1 if this broker does not lead.
    std::int64_t start_offset = -1;
    std::int64_t end_offset = -1;    // the next fetch begins here
    std::int32_t source_epoch = -1;  // of the last batch that came; -1: not known
    // The source's start had passed the copy's end by so many offsets. The start of an empty copy is no loss.
    std::int64_t lost_offsets = 0;
    bool is_promoted = false;  // the log has the command

    friend bool operator==(const Partition&, const Partition&) = default;
    template <class V>
    void fields(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("start_offset", start_offset);
      v("end_offset", end_offset);
      v("source_epoch", source_epoch);
      v("lost_offsets", lost_offsets);
      v("is_promoted", is_promoted);
    }
  };

  std::vector<Partition> partitions = {};  // in the order of the request

  friend bool operator==(const CopyRecordsResponse&, const CopyRecordsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("partitions", partitions);
  }
};

}  // namespace kontiki::kafka
