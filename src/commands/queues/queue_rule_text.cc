#include "commands/queues/queue_rule_text.h"

#include "cli/units.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

namespace kontiki::commands {
namespace {

using metadata::QueueRule;
using RuleNumber = Result<std::int64_t, std::string>;

RuleNumber rule_ms(const QueueRule& rule, const std::string& text) {
  constexpr std::int64_t kCenturyMs = 36'500 * 86'400'000LL;
  const std::int64_t low_ms = std::max(rule.lowest(), rule.flag_min_ms);
  const std::int64_t high_ms = std::min(rule.config.max, kCenturyMs);
  const auto ms = cli::parse_duration_ms(text, 1000);
  if (!ms || (*ms >= low_ms && *ms <= high_ms)) return ms;
  return unexpected(fmt::format("must be from {} to {}, not '{}'", cli::duration_text(low_ms),
                                cli::duration_text(high_ms), text));
}

RuleNumber rule_count(const QueueRule& rule, const std::string& text) {
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  if (error == std::errc{} && end == text.data() + text.size() && count >= rule.lowest() &&
      count <= rule.config.max)
    return count;
  return unexpected(fmt::format("must be from {} to {}{}{}, not '{}'", rule.lowest(), rule.config.max,
                                rule.no_limit.empty() ? "" : ", or ", rule.no_limit, text));
}

Result<kafka_client::SettingChanges, std::string> parse_waits(const QueueRule& rule,
                                                              const std::string& text) {
  const std::size_t dots = text.find("..");
  const RuleNumber first = rule_ms(rule, text.substr(0, dots));
  if (!first) return unexpected(first.error());
  const RuleNumber last = dots == std::string::npos ? first : rule_ms(rule, text.substr(dots + 2));
  if (!last) return unexpected(last.error());
  if (*first > *last || (*first == 0 && *last > 0))
    return unexpected(fmt::format("must grow from a wait above 0, as in 1s..5m, not '{}'", text));
  return kafka_client::SettingChanges{{std::string(rule.config.name), std::to_string(*first)},
                                      {std::string(metadata::kQueueBackoffMax), std::to_string(*last)}};
}

}  // namespace

Result<kafka_client::SettingChanges, std::string> parse_rule(const QueueRule& rule, const std::string& text) {
  const auto chosen = [&](const std::string& value) {
    return kafka_client::SettingChanges{{std::string(rule.config.name), value}};
  };
  if (rule.form == QueueRule::Form::kWaits) return parse_waits(rule, text);
  if (rule.form == QueueRule::Form::kTopic) {
    if (text.empty())
      return unexpected(fmt::format("must not be empty; {} drops failed jobs", rule.off_flag));
    return chosen(text);
  }
  if (rule.form == QueueRule::Form::kRate) {
    const auto rate = parse_job_rate(text);
    if (!rate) return unexpected(fmt::format("must be {}, not '{}'", kJobRateForms, text));
    return chosen(job_rate_text(*rate));
  }
  if (rule.form == QueueRule::Form::kChoice) {
    if (std::ranges::count(rule.config.allowed, std::string_view(text)) > 0) return chosen(text);
    return unexpected(fmt::format("must be one of {}, not '{}'", fmt::join(rule.config.allowed, ", "), text));
  }
  if (!rule.no_limit.empty() && text == rule.no_limit) return chosen("-1");
  const RuleNumber number =
      rule.form == QueueRule::Form::kCount ? rule_count(rule, text) : rule_ms(rule, text);
  if (!number) return unexpected(number.error());
  return chosen(std::to_string(*number));
}

bool is_worth_showing(const QueueRule& rule, const metadata::QueueRules& rules) {
  if (!rule.has_field() || (rule.flag.empty() && rule.state.empty())) return false;
  const std::string value = rule.value_in(rules);
  const bool is_off =
      value == "false" || value == "0" || value == "-1" || value == "unlimited" || value == "off";
  const std::string_view name = rule.config.name;
  const bool refuses_jobs =
      (name == metadata::kQueuePriorities && !rules.unset.priorities) ||
      (name == metadata::kQueueBatches && !rules.unset.batches) ||
      (name == metadata::kQueueUniqueUntil && !rules.unset.unique_ids && rules.unique_ms == 0);
  if (name == metadata::kQueueResults && rules.has_auto_results()) return false;
  return !is_off || refuses_jobs || value != rule.config.default_value;
}

std::string rule_label(const QueueRule& rule) {
  std::string label(rule.flag.empty() ? rule.json : rule.flag.substr(0, rule.flag.find(' ')).substr(2));
  std::ranges::replace(label, '-', ' ');
  return label;
}

std::string rule_text(const QueueRule& rule, const kafka_client::Queue& queue) {
  std::string value = rule.value_in(queue.rules);
  std::string state = fmt::format(fmt::runtime(rule.state), queue.name);
  if (rule.form == QueueRule::Form::kSwitch) return value == "true" ? state : "off";
  if (rule.form == QueueRule::Form::kTopic) return value.empty() ? state : value;
  if (rule.form == QueueRule::Form::kRate || rule.form == QueueRule::Form::kChoice) return value;
  const std::int64_t number = std::stoll(value);
  if (number < 0) return std::string(rule.no_limit);
  if (rule.form == QueueRule::Form::kCount) return value;
  if (rule.form == QueueRule::Form::kWaits && number == 0) return state;
  if (rule.form == QueueRule::Form::kWaits && queue.rules.backoff_max_ms > number)
    return cli::duration_text(number) + ".." + cli::duration_text(queue.rules.backoff_max_ms);
  return cli::duration_text(number);
}

std::string initial_text(const QueueRule& rule) {
  return rule.initial.empty() ? rule_text(rule, kafka_client::Queue()) : std::string(rule.initial);
}

}  // namespace kontiki::commands
