// DescribeJobs (Kontiki's API key 32027, version 0): the figures of one partition of a queue. Send it to the partition's
// leader. It takes the rights to describe the topic and the queue's group; keys take the right to read
// the topic instead.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct DescribeJobsRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  bool counts_keys = false;  // the answer has only `keys` and `is_estimate`
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const DescribeJobsRequest&, const DescribeJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("counts_keys", counts_keys);
    v("timeout_ms", timeout_ms);
  }
};

struct DescribeJobsResponse {
  struct Count {
    Slice name = {};
    std::int64_t jobs = 0;

    friend bool operator==(const Count&, const Count&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("jobs", jobs);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::int64_t finished = 0;  // jobs that the raft log still has
  // The next three cover the last `span_ms`: about a minute, or the time of this lead.
  std::int64_t span_ms = 0;
  std::int64_t succeeded = 0;
  std::int64_t failed = 0;                  // tries
  std::vector<std::int64_t> waits_ms = {};  // samples of the time from ready to the first delivery
  std::vector<Count> workers =
      {};                        // with their locked jobs; nameless takes over HTTP and SQS count as "http"
  std::vector<Count> keys = {};  // the first bytes of those with most unfinished jobs
  bool is_estimate = false;      // they were counted in a sample

  friend bool operator==(const DescribeJobsResponse&, const DescribeJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("finished", finished);
    v("span_ms", span_ms);
    v("succeeded", succeeded);
    v("failed", failed);
    v("waits_ms", waits_ms);
    v("workers", workers);
    v("keys", keys);
    v("is_estimate", is_estimate);
  }
};

}  // namespace kontiki::kafka
