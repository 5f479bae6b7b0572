#include "kafka_client/jobs/job_tries.h"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::kafka_client {
namespace {

std::optional<JobTry> parse_try(boost::json::object& fields) {
  const auto number = [&](const char* name) {
    return fields[name].is_int64() ? std::max<std::int64_t>(fields[name].get_int64(), -1) : -1;
  };
  const auto text = [&](const char* name) {
    return fields[name].is_string() ? std::string(fields[name].get_string()) : std::string();
  };
  const auto* outcome = std::ranges::find(kTryOutcomes, text("outcome"));
  const std::int64_t attempt = number("attempt");
  if (outcome == kTryOutcomes.end() || attempt < 1 || attempt > INT16_MAX) return std::nullopt;
  return JobTry{static_cast<std::int16_t>(attempt),
                static_cast<TryOutcome>(outcome - kTryOutcomes.begin()),
                number("started_ms"),
                number("ended_ms"),
                text("worker"),
                text("error")};
}

}  // namespace

JobHistory parse_history(std::string_view text) {
  // After an error the parsed value is null.
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(text, error);
  if (!parsed.is_object() || !parsed.get_object()["history"].is_array()) return {};
  JobHistory history{.is_incomplete = parsed.get_object()["history_incomplete"] == boost::json::value(true)};
  for (boost::json::value& entry : parsed.get_object()["history"].get_array()) {
    std::optional<JobTry> one = entry.is_object() ? parse_try(entry.get_object()) : std::nullopt;
    if (!one) return {};
    history.add(std::move(*one));
  }
  return history;
}

JobHistory history_of(const kafka::ListJobsResponse::Job& job) {
  JobHistory history = parse_history(job.history);
  const auto& tries = history.tries;
  history.is_incomplete |= tries.empty()
                               ? job.delivery_count != 0
                               : tries.back().attempt < job.delivery_count ||
                                     (tries.size() < JobHistory::kTriesMax && tries.front().attempt > 1);
  return history;
}

}  // namespace kontiki::kafka_client
