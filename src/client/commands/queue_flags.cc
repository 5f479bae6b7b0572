#include "client/commands/queue_flags.h"

#include "base/limits.h"
#include "cli/units.h"
#include "metadata/group_configs.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

namespace kontiki::client {
namespace {

using TakenMs = Result<std::int64_t, std::string>;

TakenMs rule_ms(const std::string& text, std::int64_t low_ms, std::int64_t high_ms = metadata::kHalfADayMs) {
  const auto ms = cli::parse_duration_ms(text, 1000);
  if (!ms || (*ms >= low_ms && *ms <= high_ms)) return ms;
  return unexpected(fmt::format("must be from {} to {}, not '{}'", cli::duration_text(low_ms),
                                cli::duration_text(high_ms), text));
}

Syntax::Taken store_ms(const TakenMs& ms, std::optional<std::int64_t>& into) {
  if (!ms) return unexpected(ms.error());
  into = *ms;
  return {};
}

Syntax::Taken take_tries(const std::string& text, remote::QueueChange& rules) {
  std::int32_t tries = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), tries);
  const bool is_number =
      error == std::errc{} && end == text.data() + text.size() && tries >= 1 && tries <= 1000;
  if (!is_number && text != "unlimited")
    return unexpected(fmt::format("must be from 1 to 1000, or unlimited, not '{}'", text));
  rules.tries = is_number ? tries : metadata::kUnlimitedTries;
  return {};
}

Syntax::Taken take_backoff(const std::string& text, remote::QueueChange& rules) {
  const std::size_t dots = text.find("..");
  if (auto first = store_ms(rule_ms(text.substr(0, dots), 0), rules.backoff_ms); !first) return first;
  const std::string last = dots == text.npos ? text : text.substr(dots + 2);
  if (auto longest = store_ms(rule_ms(last, 0), rules.backoff_max_ms); !longest) return longest;
  if (*rules.backoff_ms > *rules.backoff_max_ms || (*rules.backoff_ms == 0 && *rules.backoff_max_ms > 0))
    return unexpected(fmt::format("must grow from a wait above 0, as in 1s..5m, not '{}'", text));
  return {};
}

Syntax::Taken take_keep(const std::string& text, remote::QueueChange& rules) {
  constexpr std::int64_t kCenturyMs = 36'500 * 86'400'000LL;
  return store_ms(text == "forever" ? TakenMs(-1) : rule_ms(text, 0, kCenturyMs), rules.keep_ms);
}

}  // namespace

Outcome<remote::QueueChange> QueueFlags::change() const {
  remote::QueueChange whole = rules;
  whole.settings.insert(settings.begin(), settings.end());
  if (whole.settings.size() != settings.size())
    return failed(ExitCode::kUsage, "a setting is given more than once");
  return whole;
}

void add_queue_flags(Syntax command, QueueFlags& into) {
  remote::QueueChange& rules = into.rules;
  command.on_value(
      "--tries N", [&rules](const std::string& text) { return take_tries(text, rules); },
      "tries before a job becomes a dead letter: 1 to 1000, or unlimited (a new queue: 5)");
  command.on_value(
      "--backoff FIRST..LAST", [&rules](const std::string& text) { return take_backoff(text, rules); },
      "waits between tries; one duration is a fixed wait, and 0 is none (a new queue: 1s..5m)");
  command.on_value(
      "--lock DURATION",
      [&rules](const std::string& text) { return store_ms(rule_ms(text, 1000), rules.lock_ms); },
      "time for a job before another worker gets it (a new queue: 30s)");
  command.on_value(
      "--keep DURATION", [&rules](const std::string& text) { return take_keep(text, rules); },
      "age at which finished jobs are deleted, or forever (a new queue: 1m)");
  const auto take_partitions = [&rules](const std::string& digits) -> Syntax::Taken {
    rules.partitions = std::stoi(digits);
    return {};
  };
  command.on_value("-p,--partitions N", take_partitions, "number of partitions (a new queue: 1)")
      .within(1, limits::kPartitionsPerTopicMax);
  const auto ordered = command.on_switch(
      "--ordered", [&rules](bool is_on) { rules.is_ordered = is_on; },
      "hand out a job only when every earlier job of its key is finished");
  command
      .on_switch(
          "--unordered", [&rules](bool is_on) { rules.is_ordered = !is_on; },
          "hand out jobs whatever their keys, as a new queue does")
      .excludes(ordered);
  command.on_value(
      "--unique-for DURATION",
      [&rules](const std::string& text) { return store_ms(rule_ms(text, 0), rules.unique_ms); },
      "drop a job whose id came within this time (a new queue: 0, which takes repeats)");
  const auto take_letters = [&rules](const std::string& name) -> Syntax::Taken {
    if (name.empty()) return unexpected("must not be empty; --no-dead-letters drops failed jobs");
    rules.dead_letter_topic = name;
    return {};
  };
  const auto letters = command.on_value("--dead-letters TOPIC", take_letters,
                                        "topic or queue for dead letters (a new queue: dlq.NAME)");
  const auto drop_letters = [&rules](bool is_on) {
    if (is_on) rules.dead_letter_topic.emplace();
  };
  command.on_switch("--no-dead-letters", drop_letters, "drop a job after its last try").excludes(letters);
  add_set_flag(command, into.settings);
}

}  // namespace kontiki::client
