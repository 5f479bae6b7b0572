#include "commands/queues/queue_flags.h"

#include "base/limits.h"
#include "commands/queues/queue_rule_text.h"

#include <fmt/format.h>

#include <string>

namespace kontiki::commands {
namespace {

void add_rule_flags(Syntax command, const metadata::QueueRule& rule, kafka_client::SettingChanges& into) {
  const bool is_switch = rule.form == metadata::QueueRule::Form::kSwitch;
  const auto set = [&rule, &into](bool is_on) {
    into[std::string(rule.config.name)] = is_on ? "true" : "false";
  };
  const auto take = [&rule, &into](const std::string& text) -> Syntax::Taken {
    const auto chosen = parse_rule(rule, text);
    if (!chosen) return unexpected(chosen.error());
    for (const auto& [name, value] : *chosen) into[name] = value;
    return {};
  };
  const auto flag =
      is_switch ? command.on_switch(rule.flag, set, rule.help)
                : command.on_value(rule.flag, take,
                                   fmt::format("{} (a new queue: {})", rule.help, initial_text(rule)));
  const auto turn_off = [&rule, &into, set, is_switch](bool is_on) {
    if (is_switch)
      set(!is_on);
    else if (is_on)
      into[std::string(rule.config.name)] = "";
  };
  if (!rule.off_flag.empty()) command.on_switch(rule.off_flag, turn_off, rule.off_help).excludes(flag);
}

}  // namespace

Outcome<kafka_client::QueueChange> QueueFlags::change() const {
  kafka_client::QueueChange whole = chosen;
  whole.settings.insert(settings.begin(), settings.end());
  if (whole.settings.size() != settings.size())
    return failed(ExitCode::kUsage, "a setting is given more than once");
  return whole;
}

void add_queue_flags(Syntax command, QueueFlags& into) {
  for (const metadata::QueueRule& rule : metadata::queue_rule_table())
    if (!rule.flag.empty()) add_rule_flags(command, rule, into.chosen.rules);
  const auto take_partitions = [&into](const std::string& digits) -> Syntax::Taken {
    into.chosen.partitions = std::stoi(digits);
    return {};
  };
  command.on_value("-p,--partitions N", take_partitions, "number of partitions (a new queue: 1)")
      .within(1, limits::kPartitionsPerTopicMax);
  add_set_flag(command, into.settings);
}

}  // namespace kontiki::commands
