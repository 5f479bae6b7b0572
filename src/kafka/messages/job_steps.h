// SaveSteps (Kontiki's API key 32080), ListSteps (32081) and SignalJob (32082), all in version 0: the steps of one job of a
// queue. Send them to the leader of its partition. Each can be repeated unchanged after a retriable error or a lost answer.
// A field `steps` has the bytes of encode_steps() (model/job_step.h).
//
// UNSUPPORTED_VERSION: the cluster is below feature level 13. INVALID_TOPIC_EXCEPTION: the topic is no queue.
// INVALID_REQUEST: a name or a time is out of bounds. MESSAGE_TOO_LARGE: a value is, or the job's steps are.
// NOT_ENOUGH_REPLICAS: the brokers have no room for now. POLICY_VIOLATION: the queue is a mirror's copy.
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

// The worker that holds a job saves steps, reads them, or gives the job back to wait.
// It takes the rights to read the topic and the queue's group.
struct SaveStepsRequest {
  struct Step {
    // This is a StepKind.
    std::int8_t kind = 0;
    std::string name = {};
    Slice value = {};
    // A new wait ends after so long. -1: it has no end, which a sleep must have.
    std::int64_t wait_ms = -1;
    // The value is an error that the handler has caught.
    bool is_error = false;

    friend bool operator==(const Step&, const Step&) = default;
    template <class V>
    void fields(V& v) {
      v("kind", kind);
      v("name", name);
      v("value", value);
      v("wait_ms", wait_ms);
      v("is_error", is_error);
    }
  };

  std::string topic = {};
  std::int32_t partition = 0;
  // These three name the delivery, as in a verdict.
  std::int64_t offset = 0;
  std::int16_t delivery_count = 0;
  std::string member_id = {};
  // Each is saved unless the job has it already. Only the cursor is replaced. A wait is saved as open.
  // Without any, the answer has all steps of the job.
  std::vector<Step> steps = {};
  // All of `steps` are waits. The job is given back without a try, and comes again when one of them has ended.
  bool waits = false;
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const SaveStepsRequest&, const SaveStepsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("offset", offset);
    v("delivery_count", delivery_count);
    v("member_id", member_id);
    v("steps", steps);
    v("waits", waits);
    v("timeout_ms", timeout_ms);
  }
};

struct SaveStepsResponse {
  // INVALID_RECORD_STATE: the delivery does not hold the job. DUPLICATE_RESOURCE: a name is saved with another kind.
  // RESOURCE_NOT_FOUND: a saved step is lost, so the job has become a dead letter.
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  // The job had these of the request's steps before, or they are waits. A wait whose time is over has ended.
  // It is empty with `waits`.
  Slice steps = {};

  friend bool operator==(const SaveStepsResponse&, const SaveStepsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("steps", steps);
  }
};

// It changes nothing, and takes the right to read the topic.
struct ListStepsRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const ListStepsRequest&, const ListStepsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("offset", offset);
    v("timeout_ms", timeout_ms);
  }
};

struct ListStepsResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  // The ended ones come in the order of their ends. A finished job has none.
  Slice steps = {};
  // So many further steps are lost with their entries.
  std::int32_t lost = 0;

  friend bool operator==(const ListStepsResponse&, const ListStepsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("steps", steps);
    v("lost", lost);
  }
};

// It takes the right to write to the topic.
struct SignalJobRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  // Give one of these two. An id stands for its newest unfinished job in the partition.
  std::optional<std::string> id = {};
  std::int64_t offset = -1;
  std::string name = {};
  Slice value = {};
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const SignalJobRequest&, const SignalJobRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("id", id);
    v("offset", offset);
    v("name", name);
    v("value", value);
    v("timeout_ms", timeout_ms);
  }
};

struct SignalJobResponse {
  // RESOURCE_NOT_FOUND: the partition has no such job. INVALID_RECORD_STATE: the job has ended.
  // DUPLICATE_RESOURCE: the wait has timed out, or the job has this signal with another value.
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  std::int64_t offset = -1;
  // The job had this signal with this value already.
  bool is_repeat = false;

  friend bool operator==(const SignalJobResponse&, const SignalJobResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("offset", offset);
    v("is_repeat", is_repeat);
  }
};

}  // namespace kontiki::kafka
