// JobStep: one thing that a job has saved, or waits for. A value. Commands, requests, dead letters and backups have lists
// of steps in one encoding. Design: docs/design/steps.md. Encoding: docs/format/steps.md.
#pragma once

#include "base/bytes_io.h"
#include "base/slice.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki {

inline constexpr std::size_t kStepNameBytesMax = 256;
inline constexpr std::size_t kStepValueBytesMax = 256u << 10;
inline constexpr std::size_t kCallDigestBytesMax = 64;
// These two count all steps of one job. The bytes are those of the values.
inline constexpr std::size_t kJobStepsMax = 1000;
inline constexpr std::size_t kJobStepBytesMax = 1u << 20;
inline constexpr std::int64_t kStepWaitMsMax = 366 * std::int64_t{86'400'000};

// All encoded steps of a job stay below this, with their names and with the steps of failed children.
inline constexpr std::size_t kCarriedStepBytesMax = 4 * kJobStepBytesMax;

// A dead letter has the encoded steps of its job in this header.
inline constexpr std::string_view kLetterStepsHeader = "__dlq.errors.steps";
// A redrive sends them back in this one. It counts only in a moved or a restored batch.
inline constexpr std::string_view kRedriveStepsHeader = "__dlq.redrive.steps";
// Takes and listings leave these two out.
constexpr bool is_steps_header(std::string_view name) {
  return name == kLetterStepsHeader || name == kRedriveStepsHeader;
}

// Never renumber these two. A step of the kind kLost stands for one that no broker has any more.
enum class StepKind : std::uint8_t { kValue = 0, kCursor = 1, kSleep = 2, kSignal = 3, kCall = 4, kLost = 5 };
// Only a step of the kind kValue can be kFailed. Its value is then the error that the handler has caught.
enum class StepState : std::uint8_t { kDone = 0, kOpen = 1, kTimedOut = 2, kFailed = 3 };

// A job can wait for a step of these kinds. Only they can be open or timed out.
constexpr bool is_wait(StepKind kind) {
  return kind == StepKind::kSleep || kind == StepKind::kSignal || kind == StepKind::kCall;
}

// An open sleep or wait for a signal gets this state when its time is over.
constexpr StepState state_after_time(StepKind kind) {
  return kind == StepKind::kSleep ? StepState::kDone : StepState::kTimedOut;
}

// A job has one step for each key. Values, sleeps and calls share their names. Signals have their own, and so has the cursor.
using StepKey = std::uint64_t;
StepKey key_of_step(StepKind kind, std::string_view name);

// Times are in ms since 1970.
struct JobStep {
  StepKind kind = StepKind::kValue;
  StepState state = StepState::kDone;
  // Only the cursor has an empty name.
  std::string name = {};
  Slice value = {};
  // The step has got its state at this time.
  std::int64_t at_ms = 0;
  // The wait ends at this time at the latest, or was to end then. 0: it has no end.
  std::int64_t ends_ms = 0;
  // A verdict has named this step. So a redrive repeats the wait or the call, and the next try forgets the error.
  bool has_failed = false;
  // Only a call has these two, from its first request: the worker's own hash of the children, and their encoded CallContents.
  std::string digest = {};
  Slice contents = {};

  StepKey key() const { return key_of_step(kind, name); }
  bool is_open() const { return state == StepState::kOpen; }
  // No worker gets this step, and the next save replaces it.
  bool is_forgotten() const { return state == StepState::kFailed && has_failed; }
  // Whether this is an open sleep or wait for a signal whose time is over. Only its children end a call.
  bool is_over_at(std::int64_t due_ms) const {
    return is_open() && kind != StepKind::kCall && ends_ms != 0 && ends_ms <= due_ms;
  }
  friend bool operator==(const JobStep&, const JobStep&) = default;
};
using JobSteps = std::vector<JobStep>;

void write(ByteWriter& out, const JobSteps& steps);
// Returns false on bytes that write() does not make.
bool read(ByteReader& in, JobSteps& steps);

// No steps are no bytes.
Slice encode_steps(const JobSteps& steps);
std::optional<JobSteps> decode_steps(Bytes bytes);
// This is for bytes from a backup or another cluster. It also refuses more than any job can have.
std::optional<JobSteps> decode_carried_steps(Bytes bytes);
// So many steps of the kind kLost. Their names are the numbers from `first` on.
JobSteps lost_steps(std::size_t count, std::size_t first = 0);

// The steps with which the job of a dead letter continues.
JobSteps steps_after_redrive(JobSteps of_letter);

}  // namespace kontiki
