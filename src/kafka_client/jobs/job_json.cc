#include "kafka_client/jobs/job_json.h"

#include "base/utf8.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/steps/parent_link.h"
#include "kafka_client/steps/step_json.h"
#include "model/priority.h"
#include "records/json_record.h"
#include "sasl/crypto.h"

#include <boost/json/parse.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace kontiki::kafka_client {
namespace {

namespace json = records::json;
using records::number_json;

template <std::size_t kCount>
std::string_view word_at(const std::array<std::string_view, kCount>& words, std::int8_t number) {
  return number < 0 || std::cmp_greater_equal(number, kCount) ? std::string_view()
                                                              : words.at(static_cast<std::size_t>(number));
}

json::value text_or_null(std::string_view text) {
  return text.empty() ? json::value() : json::value(as_utf8(std::string(text)));
}

std::optional<std::string_view> text_of_field(const std::optional<Slice>& field) {
  return field ? std::optional(field->text()) : std::nullopt;
}

json::value field_json(const std::optional<Slice>& field) {
  return field ? json::value(as_utf8(std::string(field->text()))) : json::value();
}

double to_hundredths(double rate) {
  return std::round(rate * 100) / 100;
}

json::object counted_key_json(std::string_view key, std::int64_t jobs) {
  constexpr std::size_t kWholeBytesMax = 1024;  // a broker sends one more byte of a longer key
  constexpr std::size_t kCutBytes = 256;
  json::object shown{{"key", text_or_hex(key)}, {"jobs", jobs}};
  if (key.size() > kWholeBytesMax) {
    const std::string text = short_text(key, kCutBytes);
    shown["key"] = key.starts_with(text) ? text : text_or_hex(key.substr(0, kCutBytes));
    shown["is_cut"] = true;
  } else if (!is_utf8(key)) {
    shown["key_base64"] = sasl::to_base64(key);
  }
  return shown;
}

}  // namespace

std::string text_or_hex(std::string_view bytes) {
  return is_utf8(bytes) ? std::string(bytes) : fmt::format("0x{:02x}", fmt::join(as_bytes(bytes), ""));
}

std::string_view why_text(const QueueJob& job) {
  return word_at(kJobWaits, job.facts.why);
}

std::string_view outcome_text(const QueueJob& job) {
  return word_at(
      std::array<std::string_view, 5>{"accepted", "cancelled", "", "dropped", "redriven-or-dropped"},
      job.facts.outcome);
}

JobBatchFields batch_fields_of(const Queue& queue, const QueueJob& job) {
  return batch_fields_of_job(header_texts_of(job.facts), queue.name);
}

std::string_view priority_text(const Queue& queue, const QueueJob& job) {
  const bool has_only_result = job.facts.ended_ms >= 0 && job.facts.size_bytes == 0;
  if (!queue.rules.has_priorities || has_only_result) return {};
  std::optional<std::string_view> last;
  for (const auto& header : job.facts.headers)
    if (header.name.text() == kPriorityHeader) last = text_of_field(header.value);
  return priority_name(priority_in_header(last));
}

json::object tally_json(const JobTally& tally) {
  json::array errors, groups;
  for (const ErrorCounts::Row& row : tally.by_error.most_frequent(kShownErrorsMax))
    errors.push_back(json::object{{"error", text_or_null(row.text)}, {"jobs", row.count}});
  for (const ErrorCounts::Row& row : tally.by_pattern.most_frequent(kShownErrorsMax))
    groups.push_back(json::object{{"error", text_or_null(row.text)},
                                  {"pattern", text_or_null(row.pattern)},
                                  {"example", text_or_null(row.first_error)},
                                  {"jobs", row.count}});
  json::object shown{{"count", tally.jobs},
                     {"errors", std::move(errors)},
                     {"groups", std::move(groups)},
                     {"cursor", text_or_null(tally.cursor)}};
  if (tally.without_error > 0) shown["without_error"] = tally.without_error;
  return shown;
}

json::object sweep_json(const JobSweep& sweep) {
  json::object shown = steered_json(sweep.steered);
  shown["cursor"] = text_or_null(sweep.cursor);
  if (sweep.without_error > 0) shown["without_error"] = sweep.without_error;
  return shown;
}

json::object job_json(const Queue& queue, const QueueJob& job, std::int64_t now_ms) {
  const kafka::ListJobsResponse::Job& facts = job.facts;
  records::RecordView record{queue.name,
                             job.place.partition,
                             job.place.offset,
                             facts.timestamp_ms,
                             text_of_field(facts.key),
                             text_of_field(facts.value),
                             {}};
  for (const auto& header : facts.headers)
    if (!is_steps_header(header.name.text()))
      record.headers.emplace_back(header.name.text(), text_of_field(header.value));
  json::object shown = records::to_json(record);
  shown["size_bytes"] = facts.size_bytes;
  shown["is_cut"] = facts.is_cut;
  shown["id"] = facts.id ? json::value(text_or_hex(facts.id->text())) : json::value();
  shown["state"] = word_at(kJobStates, facts.state);
  shown["priority"] = text_or_null(priority_text(queue, job));
  const JobBatchFields fields = batch_fields_of(queue, job);
  shown["batch"] = text_or_null(fields.batch.value_or(""));
  shown["after"] = text_or_null(fields.after.value_or(""));
  shown["when"] = text_or_null(fields.when.value_or(""));
  shown["age_ms"] = facts.timestamp_ms < 0 ? 0 : std::max<std::int64_t>(now_ms - facts.timestamp_ms, 0);
  shown["delivery_count"] = number_json(facts.delivery_count);
  shown["due_ms"] = number_json(facts.due_ms);
  shown["why"] = text_or_null(why_text(job));
  shown["last_error"] = text_or_null(facts.last_error);
  shown["trace"] = text_or_null(facts.trace);
  shown["name"] = text_or_null(job_name_in(record.value.value_or("")));
  shown["worker"] = text_or_null(facts.worker);
  shown["lock_ends_ms"] = number_json(facts.lock_ends_ms);
  shown["outcome"] = text_or_null(outcome_text(job));
  shown["progress"] = field_json(facts.progress);
  shown["result"] = field_json(facts.result);
  shown["result_error"] = text_or_null(facts.result_error);
  shown["ended_ms"] = number_json(facts.ended_ms);
  shown["started_ms"] = number_json(facts.started_ms);
  shown["run_ms"] = number_json(facts.run_ms);
  shown["history"] = job.history ? json::parse(history_text(*job.history)).at("history") : json::value();
  shown["history_incomplete"] = job.history ? json::value(job.history->is_incomplete) : json::value();
  shown["steps"] = job.steps ? json::value(steps_json(*job.steps)) : json::value();
  if (job.lost_steps > 0) shown["lost_steps"] = job.lost_steps;
  shown["parent"] = nullptr;
  if (const auto parent = parent_of(facts))
    shown["parent"] = json::object{{"queue", parent->queue},
                                   {"partition", parent->partition},
                                   {"offset", parent->offset},
                                   {"step", parent->step},
                                   {"index", parent->index}};
  if (job.has_late_letter) shown["is_complete"] = false;
  shown["letter"] = nullptr;
  if (job.letter)
    shown["letter"] = json::object{{"topic", queue.rules.dead_letter_topic},
                                   {"partition", job.letter->partition},
                                   {"offset", job.letter->offset}};
  return shown;
}

json::object steered_json(const SteeredJobs& steered) {
  json::object shown{{"found", steered.found}, {"count", steered.changed}};
  if (!steered.warning.empty()) shown["warning"] = steered.warning;
  if (steered.unknown.empty()) return shown;
  json::array ids, places;
  for (const JobName& name : steered.unknown) {
    if (name.id)
      ids.emplace_back(text_or_hex(*name.id));
    else
      places.push_back(json::object{{"partition", name.place.partition}, {"offset", name.place.offset}});
  }
  shown["not_found"] = json::object{{"ids", std::move(ids)}, {"jobs", std::move(places)}};
  return shown;
}

json::object stats_json(const Queue& queue, const QueueStats& stats) {
  json::array workers;
  for (const QueueStats::Worker& worker : stats.workers)
    workers.push_back(json::object{{"id", as_utf8(worker.id)},
                                   {"client_id", text_or_null(worker.client_id)},
                                   {"host", text_or_null(worker.host)},
                                   {"locked", worker.locked}});
  const std::vector<std::int64_t>& waits = stats.waits_ms;
  return {{"name", queue.name},
          {"finished", stats.finished},
          {"span_ms", stats.span_ms},
          {"succeeded", stats.succeeded},
          {"failed", stats.failed},
          {"succeeded_per_second", to_hundredths(stats.succeeded_per_second)},
          {"failed_per_second", to_hundredths(stats.failed_per_second)},
          {"wait_p50_ms", number_json(waits.empty() ? -1 : waits[waits.size() / 2])},
          {"wait_max_ms", number_json(waits.empty() ? -1 : waits.back())},
          {"workers", std::move(workers)}};
}

json::object keys_json(const QueueKeys& keys) {
  json::array shown;
  for (const auto& [key, jobs] : keys.keys) shown.push_back(counted_key_json(key, jobs));
  return {{"keys", std::move(shown)}, {"is_estimate", keys.is_estimate}};
}

}  // namespace kontiki::kafka_client
