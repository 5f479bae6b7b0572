// SteerJobs (Kontiki's API key 32026, version 0): cancels jobs in one partition of a queue, or makes waiting ones due now.
// Send it to the partition's leader. Cancelling takes the right to delete the topic's records, and
// running takes the right to write to it.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct SteerJobsRequest {
  static constexpr std::size_t kJobsMax = 1000;

  std::string topic = {};
  std::int32_t partition = 0;
  bool cancels = false;  // otherwise it runs them
  // Give one of the two.
  std::optional<std::string> id = {};
  std::vector<std::int64_t> offsets = {};
  std::int64_t cursor = -1;  // of the previous answer for this id
  // Draw a random number, and keep it when you repeat the request after a retriable error or a lost answer. The repeat
  // then changes nothing, and counts what the first attempt has changed. A partition remembers 256 of them. 0: none.
  std::int64_t token = 0;
  std::int32_t timeout_ms = 4000;
  // In place of a run: ends the locks of the jobs, at no cost of a try. It takes the right to write.
  bool releases = false;
  // A cancellation leaves the jobs that a worker has by now.
  bool spares_locked = false;
  // A run leaves the jobs that wait for a batch, unless this is set.
  bool runs_followers = false;
  // A run leaves the jobs that wait in a step, unless this is set.
  bool ends_waits = false;
  // With ends_waits, it still leaves the jobs that wait for a signal.
  bool spares_signals = false;

  friend bool operator==(const SteerJobsRequest&, const SteerJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("cancels", cancels);
    v("id", id);
    v("offsets", offsets);
    v("cursor", cursor);
    v("token", token);
    v("timeout_ms", timeout_ms);
    v.tagged("releases", releases, 0, since(0));
    v.tagged("spares_locked", spares_locked, 1, since(0));
    v.tagged("runs_followers", runs_followers, 2, since(0));
    v.tagged("ends_waits", ends_waits, 10, since(0));
    v.tagged("spares_signals", spares_signals, 11, since(0));
  }
};

struct SteerJobsResponse {
  // POLICY_VIOLATION: the share groups of the partition have no room for further gaps.
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};  // for people; may be empty
  std::int32_t found = 0;
  std::int32_t changed = 0;
  std::int64_t cursor = -1;  // not -1: more jobs may have the id, so ask again with a new token
  bool has_locked = false;   // of a cancellation: a worker has one of the jobs

  friend bool operator==(const SteerJobsResponse&, const SteerJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("found", found);
    v("changed", changed);
    v("cursor", cursor);
    v.tagged("has_locked", has_locked, 10, since(0));
  }
};

}  // namespace kontiki::kafka
