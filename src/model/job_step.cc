#include "model/job_step.h"

#include "base/fields.h"
#include "base/fnv.h"

#include <utility>
#include <vector>

namespace kontiki {
namespace {

constexpr std::uint8_t kStepsEncoding = 1;
// A sum of two such times cannot overflow.
constexpr std::int64_t kStepTimeMaxMs = std::int64_t{1} << 60;

struct JobStepFields {
  static bool is_time(std::int64_t ms) { return ms >= 0 && ms <= kStepTimeMaxMs; }

  static void fields(auto& io, Is<JobStep> auto& self) {
    io(self.kind, self.state, self.has_failed, self.at_ms, self.ends_ms, self.name, self.value);
    if (self.kind == StepKind::kCall) io(self.digest, self.contents);
    io.require(self.kind <= StepKind::kLost && self.state <= StepState::kFailed);
    io.require(self.state == StepState::kFailed ? self.kind == StepKind::kValue
                                                : is_wait(self.kind) || self.state == StepState::kDone);
    io.require(is_time(self.at_ms) && is_time(self.ends_ms));
  }
};

}  // namespace

StepKey key_of_step(StepKind kind, std::string_view name) {
  const bool shares_names = kind == StepKind::kSleep || kind == StepKind::kCall;
  const auto names = static_cast<std::byte>(shares_names ? StepKind::kValue : kind);
  return fnv1a(as_bytes(name), fnv1a(Bytes(&names, 1)));
}

void write(ByteWriter& out, const JobSteps& steps) {
  write_fields(out, JobStepFields{}, steps);
}

bool read(ByteReader& in, JobSteps& steps) {
  return read_fields(in, JobStepFields{}, steps);
}

Slice encode_steps(const JobSteps& steps) {
  if (steps.empty()) return {};
  ByteWriter out;
  out.fixed(kStepsEncoding);
  write(out, steps);
  return out.take();
}

std::optional<JobSteps> decode_steps(Bytes bytes) {
  JobSteps steps;
  if (bytes.empty()) return steps;
  ByteReader in(bytes);
  if (in.fixed<std::uint8_t>() != kStepsEncoding || !read(in, steps) || !in.at_end()) return std::nullopt;
  return steps;
}

std::optional<JobSteps> decode_carried_steps(Bytes bytes) {
  auto steps = bytes.size() <= kCarriedStepBytesMax ? decode_steps(bytes) : std::nullopt;
  return steps && steps->size() <= 2 * kJobStepsMax ? std::move(steps) : std::nullopt;
}

JobSteps lost_steps(std::size_t count, std::size_t first) {
  JobSteps steps;
  while (steps.size() < count)
    steps.push_back({.kind = StepKind::kLost, .name = std::to_string(first + steps.size())});
  return steps;
}

// No handler has seen the end of an open wait for a signal, so its timeout may begin again.
JobSteps steps_after_redrive(JobSteps of_letter) {
  std::erase_if(of_letter, [](const JobStep& step) {
    if (step.kind == StepKind::kCall) return step.value.empty();
    return step.has_failed || (step.is_open() && step.kind != StepKind::kSleep);
  });
  // A call keeps the ends of its children, so that only the failed ones run again.
  for (JobStep& step : of_letter)
    if (step.kind == StepKind::kCall && (step.has_failed || step.is_open())) {
      step.state = StepState::kOpen;
      step.ends_ms = 0;
      step.has_failed = false;
    }
  return of_letter;
}

}  // namespace kontiki
