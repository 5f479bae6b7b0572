// CallChildren (Kontiki's API key 32090) and DescribeCalls (32091), both in version 0: the child jobs of a job in a queue.
// Send them to the leader of its partition. Each can be repeated unchanged after a retriable error or a lost answer.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

// The worker that holds a job opens a call, or asks for the children that the call still lacks. It then adds these.
// It takes the rights to read the topic and the queue's group, and to write to the children's queues.
struct CallChildrenRequest {
  struct Place {
    std::string queue = {};
    std::int32_t partition = 0;

    friend bool operator==(const Place&, const Place&) = default;
    template <class V>
    void fields(V& v) {
      v("queue", queue);
      v("partition", partition);
    }
  };
  struct Child {
    // This is an index into `places`.
    std::int32_t place = 0;
    // Only a child in an ordered queue needs its key here.
    std::optional<Slice> key = {};

    friend bool operator==(const Child&, const Child&) = default;
    template <class V>
    void fields(V& v) {
      v("place", place);
      v("key", key);
    }
  };

  std::string topic = {};
  std::int32_t partition = 0;
  // These three name the delivery, as in a verdict.
  std::int64_t offset = 0;
  std::int16_t delivery_count = 0;
  std::string member_id = {};
  // This is the name of the step.
  std::string name = {};
  // A new call closes after so long. -1: it has no timeout.
  std::int64_t wait_ms = -1;
  std::vector<Place> places = {};
  std::vector<Child> children = {};
  // These two are as in a JobStep. Without `contents`, the children of a repeated request go by their positions.
  std::string digest = {};
  Slice contents = {};
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const CallChildrenRequest&, const CallChildrenRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("offset", offset);
    v("delivery_count", delivery_count);
    v("member_id", member_id);
    v("name", name);
    v("wait_ms", wait_ms);
    v("places", places);
    v("children", children);
    v("digest", digest);
    v("contents", contents);
    v("timeout_ms", timeout_ms);
  }
};

struct CallChildrenResponse {
  struct Child {
    std::int32_t number = 0;
    // The child must go to this partition, which the first request has chosen.
    std::int32_t partition = 0;
    // This is the value of its header x-opt-call.
    Slice header = {};

    friend bool operator==(const Child&, const Child&) = default;
    template <class V>
    void fields(V& v) {
      v("number", number);
      v("partition", partition);
      v("header", header);
    }
  };

  // The errors are those of SaveSteps. INVALID_REQUEST also stands for the depth, and for keys that could deadlock.
  // DUPLICATE_RESOURCE also means that the saved call has other children.
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  // This is the call's step, by encode_steps(). An open one has no value here.
  Slice steps = {};
  // These children have no end yet. A queue drops those that it has already.
  // The list is empty if the partition has no room for the call. The job then waits for a while, and asks again.
  std::vector<Child> unfinished = {};
  // The numbers of the children are those of the first request. This list has the index in this request for each number.
  // It is empty if both are the same.
  std::vector<std::int32_t> indexes = {};

  friend bool operator==(const CallChildrenResponse&, const CallChildrenResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("steps", steps);
    v("unfinished", unfinished);
    v("indexes", indexes);
  }
};

// It changes nothing, and takes the right to read the topic.
struct DescribeCallsRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  // The answer has the parent and the open calls of this job. -1: none.
  std::int64_t offset = -1;
  // The answer has the children of this call that the partition holds. Zero: none.
  Uuid call_id = {};
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const DescribeCallsRequest&, const DescribeCallsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("offset", offset);
    v("call_id", call_id);
    v("timeout_ms", timeout_ms);
  }
};

struct DescribeCallsResponse {
  struct Call {
    Uuid id = {};
    std::string name = {};
    // This is the end of its timeout, in ms since 1970. 0: it has none.
    std::int64_t ends_ms = 0;
    // These are the bytes of encode_call_outcome(). An unfinished child has no offset there.
    Slice outcome = {};

    friend bool operator==(const Call&, const Call&) = default;
    template <class V>
    void fields(V& v) {
      v("id", id);
      v("name", name);
      v("ends_ms", ends_ms);
      v("outcome", outcome);
    }
  };
  struct Child {
    std::int32_t number = 0;
    std::int64_t offset = 0;

    friend bool operator==(const Child&, const Child&) = default;
    template <class V>
    void fields(V& v) {
      v("number", number);
      v("offset", offset);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  // These are the bytes of the job's header x-opt-call. They are empty unless it is a child whose parent still waits.
  Slice header = {};
  std::vector<Call> calls = {};
  std::vector<Child> children = {};

  friend bool operator==(const DescribeCallsResponse&, const DescribeCallsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("header", header);
    v("calls", calls);
    v("children", children);
  }
};

}  // namespace kontiki::kafka
