#include "kafka_client/jobs/text_filter.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "kafka_client/jobs/error_folding.h"
#include "kafka_client/jobs/error_pattern.h"
#include "kafka_client/partition_requests.h"
#include "model/error_line.h"

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kNamedValueBytes = 1024;

// The text behind `{"field":`. Empty if the value begins otherwise.
std::string_view behind_first_field(std::string_view value, const char* quoted_field) {
  for (const std::string_view token : {"{", quoted_field, ":", ""}) {
    value.remove_prefix(std::min(value.find_first_not_of(" \t\r\n"), value.size()));
    if (!value.starts_with(token)) return {};
    value.remove_prefix(token.size());
  }
  return value;
}

// Encoders that sort the fields, such as Go's, write the name last.
bool begins_with_data(std::string_view value) {
  return !behind_first_field(value, "\"data\"").empty();
}

}  // namespace

std::string job_name_in(std::string_view value) {
  boost::system::error_code error;  // the parsed value is null then
  boost::json::value name;
  if (const std::string_view rest = behind_first_field(value, "\"name\""); rest.starts_with('"')) {
    std::size_t end = 1;
    while (end < rest.size() && rest[end] != '"') end += rest[end] == '\\' ? 2u : 1u;
    name = boost::json::parse(rest.substr(0, end + 1), error);
  } else if (begins_with_data(value)) {
    boost::json::value whole = boost::json::parse(value, error);
    if (whole.is_object() && whole.get_object().size() == 2) name = whole.get_object()["name"];
  }
  return name.is_string() ? std::string(name.get_string()) : "";
}

bool TextFilter::takes_error(std::string_view error) const {
  if (error_contains && !error.contains(*error_contains) && !bare_error(error).contains(*error_contains))
    return false;
  if (!error_like) return true;
  const std::string own = error_pattern(error), wanted = error_pattern(*error_like);
  const auto is_wanted = [&](const std::string& pattern) {
    return pattern == *error_like || pattern == wanted || printable(pattern) == *error_like;
  };
  // A filter that was written for 0.5.0 lacks the class, or the further lines.
  return is_wanted(own) || matches_folded(*error_like, own) || is_same_error(*error_like, error) ||
         is_wanted(error_pattern(bare_error(error))) ||
         is_wanted(error_pattern(error.substr(0, error.find(kBeforeErrorDetails))));
}

// An empty variable in a script must not choose all jobs.
Outcome<> TextFilter::validate() const {
  for (const TextFilterField& field : kTextFilterFields)
    if (const auto& given = this->*field.text; given && (given->empty() || !is_utf8(*given)))
      return refuse(
          Code::kBadRequest,
          fmt::format("The filter {} is empty or not UTF-8. Give a text, or leave it out.", field.json));
  return {};
}

Task<kafka::ListJobsResponse> ask_for_candidates(Client& client, const kafka::ListJobsRequest& request,
                                                 const TextFilter& filter, std::string_view action) {
  kafka::ListJobsRequest wide = request;
  if (!filter.is_empty()) wide.jobs_max = kafka::ListJobsRequest::kJobsMax;
  if (filter.name) wide.value_bytes_max = std::max(wide.value_bytes_max, kNamedValueBytes);
  kafka::ListJobsResponse answer = co_await ask_partition(client, wide, action);
  const auto may_lack_name = [](const kafka::ListJobsResponse::Job& job) {
    if (!job.is_cut || !job.value) return false;
    const std::string_view start = job.value->text();
    return begins_with_data(start) ||
           (!behind_first_field(start, "\"name\"").empty() && job_name_in(start).empty());
  };
  if (!filter.name || std::ranges::none_of(answer.jobs, may_lack_name)) co_return answer;
  wide.value_bytes_max = INT32_MAX;
  co_return co_await ask_partition(client, wide, action);
}

}  // namespace kontiki::kafka_client
