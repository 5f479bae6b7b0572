// The verdicts in a request under /queues, and the report on them in its answer.
#pragma once

#include "gateway/calls/call.h"
#include "kafka_client/taking/settle.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

inline constexpr std::size_t kReceiptsMax = 1000;  // of a request
// The names of the verdicts in the body of `next`.
inline constexpr std::string_view kVerdictFields = "accept release give_back reject extend";

Outcome<std::optional<std::int32_t>> duration_parameter(const Call& call, std::string_view name,
                                                        std::int32_t ms_max);

Outcome<kafka_client::Receipt> receipt_in(const json::value& text);

// Of a route for one kind. It reads the body. Both functions give each receipt once.
Task<std::vector<kafka_client::Verdict>> verdicts_of(Call& call, kafka_client::Verdict::Kind kind);
// Of `next`: those in its query and in Call::fields.
Outcome<std::vector<kafka_client::Verdict>> named_verdicts_of(const Call& call);

struct VerdictReport {
  VerdictReport(const Call& call, const std::vector<kafka_client::Verdict>& verdicts,
                const kafka_client::Rulings& rulings);
  // `done`, `failed`, and `problems` if there are any, without braces around them.
  std::string fields;
  std::optional<Problem> worst;  // one that passes, if a repeat can help any receipt
};

}  // namespace kontiki::gateway
