// Steps and child jobs as JSON, for the commands and the HTTP API alike. Pure. src/console/openapi.json describes the fields.
#pragma once

#include "kafka_client/client.h"
#include "model/child_jobs.h"
#include "model/job_step.h"
#include "records/json_fields.h"

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// By the values of StepKind.
inline constexpr std::array<std::string_view, 6> kStepKinds{"step",   "cursor", "sleep",
                                                            "signal", "call",   "lost"};
std::optional<StepKind> step_kind_named(std::string_view name);

// None for a step of another kind, and for an open call whose children are not known.
std::optional<CallOutcome> outcome_of_call(const JobStep& step);
// These two are words of the API, such as "timed_out" and "accepted".
std::string_view state_of_step(const JobStep& step, const std::optional<CallOutcome>& outcome);
std::string_view state_of_child(const CallOutcome::Child& child);
// Requires a failed child. It is never empty.
std::string error_of_child(const CallOutcome::Child& child);

// For a worker: an ended call has all its children. It fails if those cannot be read.
Outcome<records::json::array> steps_json_for_worker(const JobSteps& steps);
// For people: a call has only the numbers of its children.
records::json::array steps_json(const JobSteps& steps);
records::json::object child_json(const CallOutcome& outcome, std::size_t index);

// Bytes that are not UTF-8 become the field NAME_base64.
void set_bytes_field(records::json::object& object, const std::string& name, std::string_view bytes);

}  // namespace kontiki::kafka_client
