// Span: the offsets of a topic that the parameters `partition`, `from` and `until` of a request ask for.
#pragma once

#include "gateway/calls/call.h"
#include "kafka_client/offsets.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

// Producers set the timestamps, so they need not rise. With `until`, each record up to the end is checked against both
// bounds, as `kontiki consume` does.
struct Times {
  std::int64_t from_ms = INT64_MIN;
  std::optional<std::int64_t> until_ms = {};

  bool contain(std::int64_t time_ms) const {
    return !until_ms || (time_ms >= from_ms && time_ms < *until_ms);
  }
};

struct Span {
  Offsets starts;
  Offsets ends;  // behind the last record
  Times times;
};

// "beginning", "end" or a time, as offsets_at() takes them. `name` is that of the parameter or field.
Outcome<std::int64_t> parse_moment(std::string_view name, std::string_view text, std::int64_t now_ms);
// `from` is such a moment, or an offset. The topic is the call's first argument.
Task<Span> span_of(Call& call, std::string from);

}  // namespace kontiki::gateway
