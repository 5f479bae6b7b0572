#include "kafka_client/jobs/queue_json.h"

#include "metadata/settings/queue_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>

namespace kontiki::kafka_client {
namespace {

using metadata::QueueRule;
using records::number_json;

records::json::value rule_json(const QueueRule& rule, const std::string& value) {
  if (rule.form == QueueRule::Form::kSwitch) return value == "true";
  if (rule.form == QueueRule::Form::kRate || rule.form == QueueRule::Form::kChoice)
    return value == rule.no_limit ? records::json::value() : records::json::string(value);
  if (rule.form != QueueRule::Form::kTopic) return number_json(std::stoll(value));
  if (value.empty()) return nullptr;
  return records::json::string(value);
}

std::string rule_in(const QueueRule& rule, const records::JsonFields& fields) {
  const bool is_null = !fields.has(rule.json);
  if (rule.form == QueueRule::Form::kTopic) return is_null ? "" : std::string(fields.text(rule.json));
  if (rule.form == QueueRule::Form::kSwitch) {
    if (is_null) fields.reject(rule.json, "true or false");
    return fields.flag(rule.json) ? "true" : "false";
  }
  if (rule.form == QueueRule::Form::kRate) {
    const records::json::string* text = fields.field(rule.json).if_string();
    const auto rate =
        is_null ? JobRate() : parse_job_rate(text == nullptr ? std::string_view() : std::string_view(*text));
    if (!rate) fields.reject(rule.json, "a string of the form " + std::string(kJobRateForms));
    return job_rate_text(rate.value_or(JobRate()));
  }
  if (rule.form == QueueRule::Form::kChoice) {
    const std::string_view word = is_null ? rule.no_limit : fields.text(rule.json);
    if (std::ranges::count(rule.config.allowed, word) == 0)
      fields.reject(rule.json, fmt::format("null, or one of {}", fmt::join(rule.config.allowed, ", ")));
    return std::string(word);
  }
  if (is_null && !rule.no_limit.empty()) return "-1";
  return std::to_string(fields.number(rule.json, rule.lowest(), rule.config.max));
}

}  // namespace

std::string queue_rule_fields() {
  std::string names;
  for (const QueueRule& rule : metadata::queue_rule_table())
    names.append(names.empty() ? "" : " ").append(rule.json);
  return names;
}

SettingChanges queue_rules_in(const records::json::object& body, const records::JsonFields& fields) {
  SettingChanges rules;
  for (const QueueRule& rule : metadata::queue_rule_table())
    if (body.contains(rule.json)) rules[std::string(rule.config.name)] = rule_in(rule, fields);
  return rules;
}

records::json::object queue_json(const Queue& queue) {
  records::json::object shown{{"name", queue.name}, {"partitions", queue.partitions}};
  for (const QueueRule& rule : metadata::queue_rule_table())
    if (rule.has_field()) shown[rule.json] = rule_json(rule, rule.value_in(queue.rules));
  // These rules are off only until a job needs them.
  records::json::array unset;
  if (queue.rules.unset.batches) unset.emplace_back("batches");
  if (queue.rules.unset.unique_ids)
    for (const char* rule : {"unique_ms", "unique_until"}) unset.emplace_back(rule);
  if (queue.rules.unset.priorities) unset.emplace_back("priorities");
  shown["unset"] = std::move(unset);
  return shown;
}

records::json::object queue_json(const Queue& queue, const JobCounts& counts) {
  records::json::object shown = queue_json(queue);
  shown["ready"] = number_json(counts.ready);
  shown["locked"] = number_json(counts.locked);
  shown["waiting"] = number_json(counts.waiting);
  shown["dead"] = number_json(counts.dead);
  shown["delayed"] = number_json(counts.delayed);
  shown["followers"] = number_json(counts.followers);
  shown["sleeping"] = number_json(counts.sleeping);
  shown["awaiting_signal"] = number_json(counts.awaiting_signal);
  shown["awaiting_children"] = number_json(counts.awaiting_children);
  shown["retrying"] = number_json(counts.retrying());
  shown["succeeded"] = number_json(counts.succeeded);
  shown["failed"] = number_json(counts.failed);
  shown["oldest_ready_ms"] = number_json(counts.oldest_ready_ms);
  shown["written"] = number_json(counts.written);
  if (counts.is_copy) shown["copy"] = true;
  shown["limited_by"] = nullptr;
  if (counts.limited_by != BindingLimit::kNone)
    shown["limited_by"] = counts.limited_by == BindingLimit::kRate ? "rate" : "concurrency";
  shown["has_workers"] =
      counts.has_workers ? records::json::value(*counts.has_workers) : records::json::value();
  shown["blocking_key"] = nullptr;
  if (const auto& blocking = counts.blocking_key)
    shown["blocking_key"] = {
        {"key", blocking->key}, {"partition", blocking->partition}, {"jobs", blocking->jobs}};
  return shown;
}

records::json::object queue_json(const QueueReport& report) {
  records::json::object shown = queue_json(report.queue, report.counts);
  if (report.keep_ms) shown["keep_ms"] = number_json(*report.keep_ms);
  if (report.unfinished_ms >= 0) shown["unfinished_ms"] = report.unfinished_ms;
  if (report.unfinished_bytes >= 0) shown["unfinished_bytes"] = report.unfinished_bytes;
  return shown;
}

}  // namespace kontiki::kafka_client
