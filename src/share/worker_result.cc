#include "share/worker_result.h"

#include <cstring>

namespace kontiki::share {
namespace {

constexpr std::size_t kResultHeadBytes = 1 + sizeof(std::int64_t);

}  // namespace

std::optional<std::string_view> WorkerResult::value() const {
  return kind == ResultKind::kValue ? std::optional(text) : std::nullopt;
}

std::string_view WorkerResult::error() const {
  if (kind == ResultKind::kNoRoom) return "The result was not stored, because a disk was nearly full.";
  return kind == ResultKind::kError ? text : std::string_view();
}

std::string as_reason(const WorkerResult& result) {
  std::string reason(kResultHeadBytes, static_cast<char>(result.kind));
  std::memcpy(&reason[1], &result.accepted_ms, sizeof result.accepted_ms);
  reason += result.text;
  return reason;
}

bool is_result_reason(std::string_view reason) {
  if (reason.size() < kResultHeadBytes) return false;
  const WorkerResult result = result_in(reason);
  return result.kind <= ResultKind::kNoRoom && result.accepted_ms >= 0;
}

WorkerResult result_in(std::string_view reason) {
  WorkerResult result{.kind = static_cast<ResultKind>(reason.front()),
                      .text = reason.substr(kResultHeadBytes)};
  std::memcpy(&result.accepted_ms, &reason[1], sizeof result.accepted_ms);
  return result;
}

}  // namespace kontiki::share
