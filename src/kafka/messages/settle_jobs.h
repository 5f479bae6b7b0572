// SettleJobs (Kontiki's API key 32021, version 0): verdicts on records that TakeJobs has acquired. Each counts by itself.
// Send it to the leader of the partitions. It takes the rights to read the group and the topic.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

// The Taker of a take (model/taker.h). It needs feature level 13. A request without one has it in its member id.
struct SentTaker {
  std::int8_t kind = 0;  // 0: there is none, and no other field is set. 1: of HTTP. 2: tethered
  bool has_spare_try = false;
  bool expects_no_results = false;
  std::string name = {};  // kind 1: the worker's, or empty. Kind 2: the member id of the tether

  friend bool operator==(const SentTaker&, const SentTaker&) = default;
  template <class V>
  void fields(V& v) {
    v("kind", kind);
    v("has_spare_try", has_spare_try);
    v("expects_no_results", expects_no_results);
    v("name", name);
  }
};

struct SettleJobsRequest {
  static constexpr std::size_t kVerdictsMax = 10'000;
  static constexpr std::size_t kReasonBytesMax = 1024;
  static constexpr std::size_t kOutputBytesMax = 4096;
  static constexpr std::size_t kLongOutputBytesMax = 16u << 10;
  static constexpr std::size_t kResultBytesMax = 256u << 10;
  static constexpr std::size_t kProgressBytesMax = 1024;
  // A longer wait of a release stands in `long_ms`, and needs the feature level 13.
  static constexpr std::int32_t kShortWaitMsMax = 24 * 86'400'000;
  static constexpr std::int64_t kWaitMsMax = 11'574 * std::int64_t{86'400'000};
  // The offset of a verdict of kind 5 for all records that its member holds in the partition.
  static constexpr std::int64_t kWholeTake = -1;

  struct FailedStep {
    std::int8_t kind = 0;  // a StepKind
    std::string name = {};

    friend bool operator==(const FailedStep&, const FailedStep&) = default;
    template <class V>
    void fields(V& v) {
      v("kind", kind);
      v("name", name);
    }
  };

  struct Verdict {
    std::int32_t partition_index = 0;
    std::int64_t offset = 0;
    std::int16_t delivery_count = 0;
    std::string member_id = {};
    std::int8_t kind = 1;      // 1 accept, 2 release, 3 reject, 4 extend, 5 release at no cost of a try
    std::int32_t ms = -1;      // the new lock, or the wait of a release; -1: as the group or the queue says
    std::string reason = {};   // for a dead letter
    std::string output = {};   // likewise: the end of the worker's
    bool keeps_place = false;  // kind 5: the record does not go behind the other ready ones
    std::string long_output = {};  // takes the place of `output`
    // A queue without queue.results.ms drops the next two.
    std::optional<Slice> result = {};    // kind 1
    std::string result_error = {};       // kind 1: why there is no result
    std::optional<Slice> progress = {};  // kind 4
    SentTaker taker = {};                // that of the take
    // It takes the place of `ms`, which is then INT32_MAX, so that an older broker refuses the verdict.
    std::int64_t long_ms = 0;
    // A release or a rejection may name the waits and calls that have failed. If the job becomes a dead letter, its
    // redrive repeats them.
    std::vector<FailedStep> failed_steps = {};
    std::int16_t tries = 0;  // kind 2: the job's handler allows so many tries, if the queue has fewer

    std::int64_t time_ms() const { return long_ms > 0 ? long_ms : ms; }
    friend bool operator==(const Verdict&, const Verdict&) = default;
    template <class V>
    void fields(V& v) {
      v("partition_index", partition_index);
      v("offset", offset);
      v("delivery_count", delivery_count);
      v("member_id", member_id);
      v("kind", kind);
      v("ms", ms);
      v("reason", reason);
      v.tagged("output", output, 0, since(0));
      v.tagged("keeps_place", keeps_place, 1, since(0), false);
      v.tagged("long_output", long_output, 2, since(0));
      v.tagged("result", result, 3, since(0));
      v.tagged("result_error", result_error, 4, since(0));
      v.tagged("progress", progress, 5, since(0));
      v.tagged("taker", taker, 6, since(0));
      v.tagged("long_ms", long_ms, 7, since(0));
      v.tagged("failed_steps", failed_steps, 10, since(0));
      v.tagged("tries", tries, 12, since(0));
    }
  };

  std::string group_id = {};
  Uuid topic_id = {};
  std::vector<Verdict> verdicts = {};

  friend bool operator==(const SettleJobsRequest&, const SettleJobsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("group_id", group_id);
    v("topic_id", topic_id);
    v("verdicts", verdicts);
  }
};

struct SettleJobsResponse {
  struct Result {
    // INVALID_RECORD_STATE: the group does not renew locks. INVALID_REQUEST: a field of the verdict is out of bounds.
    // UNSUPPORTED_VERSION: it has a taker, and this broker is below feature level 13.
    ErrorCode error_code = ErrorCode::kNone;
    // Without an error: 0 done; 1 done after the lock had ended; 2 done before; 3 not done, since another take has got
    // the record; 4 not done, since the delivery has ended in another way.
    std::int8_t ruling = 0;

    friend bool operator==(const Result&, const Result&) = default;
    template <class V>
    void fields(V& v) {
      v("error_code", error_code);
      v("ruling", ruling);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Result> results = {};  // one for each verdict, unless the request has an error

  friend bool operator==(const SettleJobsResponse&, const SettleJobsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("results", results);
  }
};

}  // namespace kontiki::kafka
