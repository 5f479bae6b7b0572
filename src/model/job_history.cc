#include "model/job_history.h"

#include "base/utf8.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki {
namespace {

std::string try_time_json(std::int64_t ms) {
  return ms < 0 ? "null" : std::to_string(ms);
}

std::string try_text_json(const std::string& text) {
  if (text.empty()) return "null";
  std::string quoted(1, '"');
  for (const char c : as_utf8(text)) {
    if (c == '"' || c == '\\') quoted += '\\';
    if (const auto byte = static_cast<unsigned char>(c); byte < ' ')
      quoted += fmt::format("\\u{:04x}", byte);
    else
      quoted += c;
  }
  return quoted + '"';
}

}  // namespace

// Two leaders may have read the two times, and their clocks differ.
std::int64_t JobTry::run_ms() const {
  return started_ms < 0 || ended_ms < 0 ? -1 : std::max<std::int64_t>(ended_ms - started_ms, 0);
}

void JobHistory::add(JobTry one) {
  if (tries.size() == kTriesMax) tries.erase(tries.begin());
  // A budget counts the tries, so the vector gets no spare room.
  tries.reserve(tries.size() + 1);
  tries.push_back(std::move(one));
  if (tries.size() == kTriesMax) is_incomplete = false;
}

std::string history_text(const JobHistory& history) {
  std::string tries;
  for (const JobTry& one : history.tries)
    tries += fmt::format(
        R"({}{{"attempt":{},"worker":{},"started_ms":{},"ended_ms":{},"outcome":"{}","error":{}}})",
        tries.empty() ? "" : ",", one.attempt, try_text_json(one.worker), try_time_json(one.started_ms),
        try_time_json(one.ended_ms), one.outcome_name(), try_text_json(one.error));
  return fmt::format(R"({{"history":[{}],"history_incomplete":{}}})", tries, history.is_incomplete);
}

}  // namespace kontiki
