// The batches of a queue. Both requests have version 0 and go to the partition's leader.
//
// DescribeBatches (Kontiki's API key 32060) gives counts, and the accepted members of a batch. It takes the right to read
// the queue. ListResults (32061) gives the results of many jobs. It takes the right to read the topic of results.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct DescribeBatchesRequest {
  static constexpr std::int32_t kCountMax = 1000;

  std::string topic = {};
  std::int32_t partition = 0;
  // Without a name the answer is a page of all batches, the newest first.
  std::optional<std::string> name = {};
  // This needs a name. The answer then has a page of the accepted members, and comes when their results are in their topic.
  bool lists_accepted = false;
  // This is the cursor of the previous answer.
  std::int64_t cursor = -1;
  // A page has at most so many batches or members.
  std::int32_t count_max = 100;
  std::int32_t timeout_ms = 4000;
  // The accepted members come in the order of their first adds, one for each.
  bool by_first_add = false;
  // If there are any, the answer has only `first_members`. That takes the right to write to the queue, and
  // not the right to read it.
  std::vector<std::string> maybe_empty = {};

  friend bool operator==(const DescribeBatchesRequest&, const DescribeBatchesRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("name", name);
    v("lists_accepted", lists_accepted);
    v("cursor", cursor);
    v("count_max", count_max);
    v("timeout_ms", timeout_ms);
    v.tagged("by_first_add", by_first_add, 0, since(0));
    v.tagged("maybe_empty", maybe_empty, 1, since(0));
  }
};

struct DescribeBatchesResponse {
  // The numbers count members.
  struct Batch {
    std::string name = {};
    std::int64_t unfinished = 0;
    std::int64_t accepted = 0;
    std::int64_t failed = 0;

    std::int64_t total() const { return unfinished + accepted + failed; }
    friend bool operator==(const Batch&, const Batch&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("unfinished", unfinished);
      v("accepted", accepted);
      v("failed", failed);
    }
  };

  // INVALID_TOPIC_EXCEPTION: the topic is not a queue. REQUEST_TIMED_OUT: results are still on their way, so ask again.
  ErrorCode error_code = ErrorCode::kNone;
  // It is empty if no batch has the name.
  std::vector<Batch> batches = {};
  // These are the offsets of members. They rise unless the request has `by_first_add`.
  std::vector<std::int64_t> accepted = {};
  // It is -1 after the last page.
  std::int64_t cursor = -1;
  // With `by_first_add`, these are the rising offsets at which the members of `accepted` were added first.
  std::vector<std::int64_t> first_adds = {};
  // The queue has forgotten earlier members of the named batch, for room.
  bool lacks_members = false;
  // For each of the request's `maybe_empty`, this is the offset of its first member, or -1.
  std::vector<std::int64_t> first_members = {};

  friend bool operator==(const DescribeBatchesResponse&, const DescribeBatchesResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("batches", batches);
    v("accepted", accepted);
    v("cursor", cursor);
    v.tagged("first_adds", first_adds, 0, since(0));
    // The tag 1 is retired.
    v.tagged("lacks_members", lacks_members, 2, since(0));
    v.tagged("first_members", first_members, 3, since(0));
  }
};

struct ListResultsRequest {
  static constexpr std::size_t kJobsMax = 1000;

  // These two name the partition of results.QUEUE.
  std::string topic = {};
  std::int32_t partition = 0;
  // The jobs have these distinct offsets in this partition of the queue.
  std::int32_t job_partition = 0;
  std::vector<std::int64_t> jobs = {};
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const ListResultsRequest&, const ListResultsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("job_partition", job_partition);
    v("jobs", jobs);
    v("timeout_ms", timeout_ms);
  }
};

struct ListResultsResponse {
  // The other fields are those of a job in the answer to ListJobs.
  struct Result {
    // It is false if the result has expired, or was never stored.
    bool is_found = false;
    std::optional<Slice> id = {};
    std::optional<Slice> result = {};
    std::string result_error = {};
    // The id is the job's unique id.
    bool is_unique = false;

    friend bool operator==(const Result&, const Result&) = default;
    template <class V>
    void fields(V& v) {
      v("is_found", is_found);
      v("id", id);
      v("result", result);
      v("result_error", result_error);
      v.tagged("is_unique", is_unique, 0, since(0));
    }
  };

  // INVALID_TOPIC_EXCEPTION: the topic takes no results. REQUEST_TIMED_OUT: the leader still reads its index, so ask again.
  ErrorCode error_code = ErrorCode::kNone;
  // There is one for each of the request's first jobs. The answer ends after about 1 MiB, and has at least one.
  std::vector<Result> results = {};

  friend bool operator==(const ListResultsResponse&, const ListResultsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("results", results);
  }
};

}  // namespace kontiki::kafka
