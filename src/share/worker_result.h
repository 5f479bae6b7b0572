// The result of an accepted job travels to its topic inside Part::reason, with the time of the acceptance. Pure. Design: docs/design/jobs.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::share {

enum class ResultKind : std::uint8_t {  // never renumber
  kNull = 0,
  kValue = 1,
  kError = 2,   // the text says why the worker has no value
  kNoRoom = 3,  // the text is left out, because a disk was nearly full
};

// Points into bytes that must outlive it.
struct WorkerResult {
  std::int64_t accepted_ms = 0;  // since 1970
  ResultKind kind = ResultKind::kNull;
  std::string_view text = {};

  std::optional<std::string_view> value() const;
  std::string_view error() const;  // empty: none
  friend bool operator==(const WorkerResult&, const WorkerResult&) = default;
};

std::string as_reason(const WorkerResult& result);
bool is_result_reason(std::string_view reason);
WorkerResult result_in(std::string_view reason);  // requires is_result_reason()

}  // namespace kontiki::share
