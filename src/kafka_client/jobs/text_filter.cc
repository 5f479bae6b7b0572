#include "kafka_client/jobs/text_filter.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "kafka_client/jobs/error_folding.h"
#include "kafka_client/jobs/error_pattern.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/partition_requests.h"
#include "model/job_name.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kNamedValueBytes = 1024;
// A broker reads all finished jobs of a request, even if only the last ones fit into its answer.
constexpr std::int32_t kSearchedFinishedJobsMax = 200;

// The console shows JSON with a space behind each name, and most producers store it without one.
std::string without_spaces_behind_names(std::string text) {
  for (auto at = text.find("\": "); at != std::string::npos; at = text.find("\": ", at + 2))
    text.erase(at + 2, 1);
  return text;
}

// The parser bounds the depth.
bool has_text(const boost::json::value& value, std::string_view part) {
  if (const auto* list = value.if_array())
    return std::ranges::any_of(*list, [part](const boost::json::value& one) { return has_text(one, part); });
  if (const auto* object = value.if_object())
    return std::ranges::any_of(*object, [part](const boost::json::key_value_pair& field) {
      return std::string_view(field.key()).contains(part) || has_text(field.value(), part);
    });
  return value.is_string() && std::string_view(value.get_string()).contains(part);
}

// A group's pattern is no example, because its own pattern may be that of another group: a cut can take the word before
// a status code. That adds no star.
bool is_example_of(std::string_view example, std::string_view pattern) {
  const auto stars = std::ranges::count(example, '*');
  return (stars == 0 || stars < std::ranges::count(pattern, '*')) && error_pattern(example) == pattern;
}

// The leader knows the offsets of a batch, so it need not send the other jobs of the queue. It sends them by offset.
// A follower may also wait for a batch that the leader has forgotten.
bool leader_narrows_to_batch(const kafka::ListJobsRequest& request, const TextFilter& filter) {
  return filter.looks_at_batch() && request.state != kafka::ListJobsRequest::kDead && !request.sorts_by_due &&
         request.priority < 0 && (filter.batch || request.why != kafka::ListJobsResponse::Job::kBatch);
}

}  // namespace

kafka::HeaderTexts header_texts_of(const kafka::ListJobsResponse::Job& job) {
  kafka::HeaderTexts headers;
  for (const auto& header : job.headers)
    headers.emplace_back(header.name.text(),
                         header.value.transform([](const Slice& value) { return value.text(); }));
  return headers;
}

std::string job_name_in(std::string_view value) {
  boost::system::error_code error;  // the parsed value is null then
  boost::json::value name;
  if (const std::string_view rest = behind_first_field(value, "\"name\""); rest.starts_with('"')) {
    name = boost::json::parse(leading_json_string(rest), error);
  } else if (begins_with_data(value)) {
    boost::json::value whole = boost::json::parse(value, error);
    if (whole.is_object() && whole.get_object().size() == 2) name = whole.get_object()["name"];
  }
  return name.is_string() ? std::string(name.get_string()) : "";
}

bool is_listed_as(const std::string& pattern, const std::string& row) {
  return pattern == row || printable(pattern) == row || matches_folded(row, pattern);
}

bool TextFilter::takes_value(std::string_view value) const {
  if (name && job_name_in(value) != *name) return false;
  if (!value_contains || value.contains(*value_contains)) return true;
  const std::string compact = without_spaces_behind_names(*value_contains);
  if (value.contains(compact)) return true;
  // Many encoders of JSON escape letters beyond ASCII, and some escape slashes.
  if (!value.contains("\\u") && !value.contains("\\/")) return false;
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(value, error);
  return !error && (has_text(parsed, *value_contains) || boost::json::serialize(parsed).contains(compact));
}

bool TextFilter::takes_batch(const kafka::HeaderTexts& headers) const {
  const JobBatchFields fields = batch_fields_in(headers);
  return (!batch || fields.batch == batch) && (!after || fields.after == after);
}

bool TextFilter::takes_content(const kafka::ListJobsResponse::Job& job) const {
  return takes_value(job.value.value_or(Slice()).text()) &&
         (!looks_at_batch() || takes_batch(header_texts_of(job)));
}

bool TextFilter::takes_error(std::string_view error) const {
  if (error_contains && !error.contains(*error_contains)) return false;
  if (!error_like) return true;
  const std::string own = error_pattern(error);
  return printable(error) == *error_like || is_listed_as(own, *error_like) || is_example_of(*error_like, own);
}

// An empty variable in a script must not choose all jobs.
Outcome<> TextFilter::validate() const {
  for (const TextFilterField& field : kTextFilterFields)
    if (const auto& given = this->*field.text; given && (given->empty() || !is_utf8(*given)))
      return refuse(
          Code::kBadRequest,
          fmt::format("The filter {} is empty or not UTF-8. Give a text, or leave it out.", field.json));
  if (!is_batch_name(batch.value_or("-")) || !is_batch_name(after.value_or("-")))
    return refuse(Code::kBadRequest,
                  fmt::format("The name of a batch has at most {} bytes.", kBatchNameBytesMax));
  return {};
}

Task<kafka::ListJobsResponse> ask_for_candidates(Client& client, const kafka::ListJobsRequest& request,
                                                 const TextFilter& filter, std::string_view action) {
  kafka::ListJobsRequest wide = request;
  if (!filter.is_empty()) wide.jobs_max = kafka::ListJobsRequest::kJobsMax;
  if (leader_narrows_to_batch(request, filter)) {
    wide.batch = filter.batch ? filter.batch : filter.after;
    wide.of_followers = !filter.batch;
  }
  if (filter.name) wide.value_bytes_max = std::max(wide.value_bytes_max, kNamedValueBytes);
  if (filter.value_contains) {
    // INT32_MAX would bring traces and results, too.
    wide.value_bytes_max = INT32_MAX - 1;
    if (wide.state == kafka::ListJobsRequest::kFinished) wide.jobs_max = kSearchedFinishedJobsMax;
  }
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
