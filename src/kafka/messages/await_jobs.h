// AwaitJobs (Kontiki's API key 32028, version 0): waits until one of some jobs in one partition of a queue has ended. Send it
// to the partition's leader. It takes the right to read the topic.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"
#include "kafka/messages/list_jobs.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct AwaitJobsRequest {
  static constexpr std::size_t kJobsMax = 1000;
  static constexpr std::size_t kWatchBytesMax = 64;
  static constexpr std::int32_t kTimeoutMsMax = 30'000;

  std::string topic = {};
  std::int32_t partition = 0;
  // A request without offsets is answered at once.
  std::vector<std::int64_t> offsets = {};
  // Unless this name is empty, the request ends an earlier one that has the same name and partition.
  std::string watch = {};
  std::int32_t timeout_ms = 0;

  friend bool operator==(const AwaitJobsRequest&, const AwaitJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("offsets", offsets);
    v("watch", watch);
    v("timeout_ms", timeout_ms);
  }
};

// The client asks again for the offsets that are in neither list.
struct AwaitJobsResponse {
  ErrorCode error_code = ErrorCode::kNone;
  // These jobs are accepted, and come with their results. They have about 1 MiB at most, or there is only one.
  std::vector<ListJobsResponse::Job> jobs = {};
  // The leader does not wait for these offsets. Their jobs, dead letters or stored results need a look-up.
  std::vector<std::int64_t> look_up = {};

  friend bool operator==(const AwaitJobsResponse&, const AwaitJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("jobs", jobs);
    v("look_up", look_up);
  }
};

}  // namespace kontiki::kafka
