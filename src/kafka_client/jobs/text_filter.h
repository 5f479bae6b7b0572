// TextFilter: chooses jobs and dead letters by their name, value, error and batch. A plain value. The client applies it to the
// answers of brokers, so it works for jobs of every state.
#pragma once

#include "kafka/dead_letter.h"
#include "kafka/messages/list_jobs.h"
#include "kafka_client/client.h"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// The field "name" if the value is a JSON object that begins with it, or has only "data" beside it. Otherwise empty.
// In the first case the start of the value is enough.
std::string job_name_in(std::string_view value);

// Whether a list of errors counts those with this error_pattern() in the row with that text.
bool is_listed_as(const std::string& pattern, const std::string& row);

struct TextFilter {
  std::optional<std::string> name = {};
  std::optional<std::string> error_contains = {};
  std::optional<std::string> error_like = {};  // a pattern, or any error that has the pattern
  std::optional<std::string> value_contains = {};
  // These choose the members and the followers of a batch.
  std::optional<std::string> batch = {};
  std::optional<std::string> after = {};

  bool looks_at_error() const { return error_contains || error_like; }
  bool looks_at_value() const { return name || value_contains; }
  bool looks_at_batch() const { return batch || after; }
  bool is_empty() const { return !looks_at_value() && !looks_at_error() && !looks_at_batch(); }
  bool takes_batch(const kafka::HeaderTexts& headers) const;
  // It looks at the value and the batch, and not at the error.
  bool takes_content(const kafka::ListJobsResponse::Job& job) const;
  bool takes_value(std::string_view value) const;
  bool takes_error(std::string_view error) const;
  Outcome<> validate() const;  // Code::kBadRequest for a text that is empty or not UTF-8
};

struct TextFilterField {
  const char* json;
  const char* flag;
  const char* help;
  std::optional<std::string> TextFilter::* text;
};
inline constexpr std::array<TextFilterField, 6> kTextFilterFields{{
    {"name", "--name NAME", "only jobs with this name", &TextFilter::name},
    {"value_contains", "--value-contains TEXT", "only jobs whose value contains this text",
     &TextFilter::value_contains},
    {"error_contains", "--error-contains TEXT", "only jobs whose error contains this text",
     &TextFilter::error_contains},
    {"error_like", "--error-like TEXT", "only jobs with this error, apart from its ids, addresses and times",
     &TextFilter::error_like},
    {"batch", "--batch NAME", "only the members of this batch", &TextFilter::batch},
    {"after", "--after NAME", "only the followers of this batch", &TextFilter::after},
}};

// The result points into the job.
kafka::HeaderTexts header_texts_of(const kafka::ListJobsResponse::Job& job);

// Sends the request. With a filter, the answer has as many jobs as possible, and enough of each value for it. The
// caller applies the filter. Arguments outlive the Task.
Task<kafka::ListJobsResponse> ask_for_candidates(Client& client, const kafka::ListJobsRequest& request,
                                                 const TextFilter& filter, std::string_view action);

}  // namespace kontiki::kafka_client
