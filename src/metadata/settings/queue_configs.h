// The rows of the table of topic settings that are for share groups and queues.
#pragma once

#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

namespace kontiki::metadata {

inline constexpr std::string_view kRetentionFinished = "retention.finished.ms";

// One setting that a user chooses for a queue. The flag and its help, the line of `queue describe`, the field in JSON and
// HTTP, openapi.json and the table in docs/build/queues.md follow from it.
struct QueueRule {
  enum class Form : std::uint8_t {
    kCount,     // from 1 on
    kDuration,  // the setting and JSON have milliseconds
    kWaits,     // a duration, whose flag also sets kQueueBackoffMax: "1s..5m"
    kSwitch,
    kRate,    // as in "100/s", also in JSON
    kTopic,   // empty, or null in JSON: none
    kChoice,  // one of the words that `config` allows. `no_limit` is the one that is null in JSON
  };
  using Field = std::variant<std::monostate, std::int32_t QueueRules::*, bool QueueRules::*,
                             std::string QueueRules::*, JobRate QueueRules::*, std::int64_t QueueRules::*>;

  TopicConfig config;
  Form form = Form::kCount;
  Field field = {};  // none: the setting is one of settings_of_queues()
  std::string_view json = {};
  std::string_view flag = {};  // with the name of its value; empty: none
  std::string_view help = {};
  std::string_view off_flag = {};  // turns a switch off, or chooses no topic
  std::string_view off_help = {};
  std::int64_t flag_min_ms = 0;    // the flag refuses a shorter duration
  std::string_view no_limit = {};  // the flag's word for -1, which is null in JSON; empty: -1 is no choice
  std::string_view initial =
      {};  // for the help, if the default of `config` does not say what a new queue has
  // `queue describe` shows it for a switch that is on, for no waits and for no topic. {} is the name of the queue.
  std::string_view state = {};

  std::int64_t lowest() const { return std::max<std::int64_t>(config.min, form == Form::kCount ? 1 : 0); }
  bool has_field() const { return !std::holds_alternative<std::monostate>(field); }
  // As the topic's setting has it. Requires has_field().
  std::string value_in(const QueueRules& rules) const;
};

// In the order in which people see them.
std::span<const QueueRule> queue_rule_table();
// Requires a setting of that table.
const QueueRule& queue_rule(std::string_view setting);

// For share groups and delays on any topic.
std::span<const TopicConfig> settings_of_queues();
std::span<const TopicConfig> queue_rule_configs();
// None if the topic is not a queue. A value that this program cannot read counts as the default.
std::optional<QueueRules> queue_rules(const Configs& configs);

}  // namespace kontiki::metadata
