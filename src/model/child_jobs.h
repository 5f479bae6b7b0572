// The values that a parent, its children and their clients share: the header of a child, and the outcome of a call. Pure.
// Design: docs/design/steps.md. Encoding: docs/format/child-jobs.md.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "model/ids.h"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki {

inline constexpr std::size_t kCallChildrenMax = 10'000;
// The children of a job that has no parent have the depth 1.
inline constexpr std::uint8_t kChildDepthMax = 16;
// These bytes hold the errors of one call's children. Further children have only their causes.
inline constexpr std::size_t kChildErrorBytesMax = 128u << 10;
// These bytes hold the steps of one job's failed children. Further children start anew after a redrive.
inline constexpr std::size_t kChildStepBytesMax = 1u << 20;

// A call has a random id. A redrive makes a new call.
using CallId = Uuid;

// A restore changes the ids of topics and logs, so parents and children know each other's partitions by name.
struct QueuePlace {
  std::string queue = {};
  std::int32_t partition = 0;

  bool is_valid() const;
  friend auto operator<=>(const QueuePlace&, const QueuePlace&) = default;
};

// All children of one call have this in common.
struct CallOrigin {
  QueuePlace parent_place = {};
  Offset parent{0};
  std::uint8_t depth = 1;
  // The parent or one of its ancestors holds a key in an ordered queue.
  bool holds_key = false;

  bool is_valid() const;
  friend bool operator==(const CallOrigin&, const CallOrigin&) = default;
};

// A queue stores one child for each call and number. The stored job does not have the header.
inline constexpr std::string_view kCallHeader = "x-opt-call";
struct CallHeader {
  CallId call = {};
  // This is the child's place in its call, from 0 on.
  std::uint16_t number = 0;
  // The parent has the steps with which this child has failed before.
  bool resumes = false;
  CallOrigin origin = {};
  friend bool operator==(const CallHeader&, const CallHeader&) = default;
};
Slice encode_call_header(const CallHeader& header);
std::optional<CallHeader> decode_call_header(Bytes bytes);

enum class ChildEnd : std::uint8_t {  // never renumber
  kUnfinished = 0,
  kAccepted = 1,
  kRejected = 2,
  kOutOfTries = 3,
  kExpired = 4,
  kCancelled = 5,
  kPurged = 6,
  kLost = 7,
  // The call's timeout came first.
  kTimedOut = 8,
  // The child was accepted, but its result could not be sent, or the parent has no room for it.
  kNoResult = 9,
};
constexpr bool is_failure(ChildEnd end) {
  return end > ChildEnd::kAccepted;
}
// This is one word, such as "rejected".
std::string_view name_of(ChildEnd end);
// This is a sentence for a failed child that has no error of its own.
std::string_view describe(ChildEnd end);

// The value of a step of the kind kCall. An open step may have none, or the ends that are known so far.
struct CallOutcome {
  struct Child {
    // This is an index into `places`.
    std::uint16_t place = 0;
    ChildEnd end = ChildEnd::kUnfinished;
    Offset offset = kNoOffset;
    // This is the result of an accepted child, or the error of a failed one. None: it has returned null, or has no error.
    std::optional<Slice> text = {};
    // These are the encoded steps of a failed child, as its dead letter would have them.
    Slice steps = {};
    // The child had steps, but they are too large or lost. So it starts from the top after a redrive.
    bool starts_anew = false;
    friend bool operator==(const Child&, const Child&) = default;
  };
  std::vector<QueuePlace> places = {};
  std::vector<Child> children = {};

  std::size_t count(ChildEnd end) const;
  std::size_t failures() const;
  friend bool operator==(const CallOutcome&, const CallOutcome&) = default;
};
Slice encode_call_outcome(const CallOutcome& outcome);
// The texts and steps share the bytes of `value`.
std::optional<CallOutcome> decode_call_outcome(const Slice& value);
// So many bytes of such a value count against the limit of its job. The steps of failed children do not.
std::size_t counted_bytes_of_call(Bytes value);

}  // namespace kontiki
