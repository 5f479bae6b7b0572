// CopyJobs (Kontiki's API key 32035, version 0): a puller gives a partition of a copy one page of its source's
// ListUnfinished or ListDelayed. Send it to the partition's leader. It takes the right to alter the
// cluster, and may be repeated. The leader leaves out what lies beyond the copy's end.
#pragma once

#include "base/uuid.h"
#include "kafka/messages/job_facts.h"
#include "kafka/messages/list_unfinished.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct CopyJobsRequest {
  struct Waiting {
    std::int64_t offset = 0;
    std::int64_t due_ms = 0;
    std::int32_t bytes = 0;

    friend bool operator==(const Waiting&, const Waiting&) = default;
    template <class V>
    void fields(V& v) {
      v("offset", offset);
      v("due_ms", due_ms);
      v("bytes", bytes);
    }
  };
  static constexpr std::size_t kWaitingMax = 10'000;  // of a page

  std::string topic = {};
  Uuid topic_id = {};  // of the copy
  std::int32_t partition = 0;

  // A page of a share group. The group begins here if it has not. All offsets from from_offset to before end_offset are
  // finished, except for the runs. For a source that tells only a start S: from 0 to S + 1, with the run from S to S.
  std::string group_id = {};
  std::int64_t from_offset = 0;
  std::int64_t end_offset = 0;
  std::vector<UnfinishedRun> runs = {};  // rising; at most kUnfinishedRunsMax

  // With an empty group_id: a page of the waiting records of a topic with delivery.topic. Exactly these wait behind
  // (after_due_ms, after_offset): up to the last of them, or without a limit on the last page.
  std::int64_t after_due_ms = -1;
  std::int64_t after_offset = -1;
  std::vector<Waiting> waiting = {};  // by due time and then offset
  // -1 unless this is the last page. The source had scheduled all records below it before the first page, and the
  // copy had them by then.
  std::int64_t scheduled_end = -1;

  std::int32_t timeout_ms = 4000;
  FactPage facts = {};                 // If it has a kind, the request has no other page.
  std::vector<Uuid> earlier_ids = {};  // Likewise, if there are any: those of the source's DescribeTies.

  friend bool operator==(const CopyJobsRequest&, const CopyJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("topic_id", topic_id);
    v("partition", partition);
    v("group_id", group_id);
    v("from_offset", from_offset);
    v("end_offset", end_offset);
    v("runs", runs);
    v("after_due_ms", after_due_ms);
    v("after_offset", after_offset);
    v("waiting", waiting);
    v("scheduled_end", scheduled_end);
    v("timeout_ms", timeout_ms);
    v.tagged("facts", facts, 0, since(0));
    v.tagged("earlier_ids", earlier_ids, 1, since(0));
  }
};

struct CopyJobsResponse {
  ErrorCode error_code = ErrorCode::kNone;  // POLICY_VIOLATION: it is promoted, stopped or no copy
  // A run was finished here, so the source's group has gone back. The group has begun anew: send all pages again.
  bool has_begun_anew = false;

  friend bool operator==(const CopyJobsResponse&, const CopyJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("has_begun_anew", has_begun_anew);
  }
};

}  // namespace kontiki::kafka
