#include "metadata/settings/group_configs.h"

#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace kontiki::metadata {
namespace {

constexpr std::string_view kBackoff = "share.release.backoff.ms";
constexpr std::string_view kByDuration = "by_duration:";
constexpr std::string_view kConsumerSession = "consumer.session.timeout.ms";
constexpr std::string_view kConsumerHeartbeat = "consumer.heartbeat.interval.ms";
constexpr std::string_view kShareSession = "share.session.timeout.ms";
constexpr std::string_view kShareHeartbeat = "share.heartbeat.interval.ms";

// The broker's settings narrow the bounds of these two.
TopicConfig session_row(std::string_view name, std::string_view documentation) {
  return {name, ConfigType::kInt, "45000", documentation, 1'000, 3'600'000};
}
TopicConfig heartbeat_row(std::string_view name, std::string_view documentation) {
  return {name, ConfigType::kInt, "5000", documentation, 100, 600'000};
}

const std::vector<TopicConfig>& group_table() {
  static const std::vector<TopicConfig> kTable = {
      heartbeat_row(kConsumerHeartbeat,
                    "The time between two heartbeats of a member with group.protocol=consumer. If it is not "
                    "below the session timeout, a third of that counts."),
      session_row(kConsumerSession,
                  "A member with group.protocol=consumer that sends no heartbeat for this long is removed."),
      {.name = "errors.deadletterqueue.copy.record.enable",
       .type = ConfigType::kBoolean,
       .default_value = "true",
       .documentation =
           "Whether a dead letter has the key, value and headers of its record. It always has them "
           "if the record's topic has its own retention, is compacted, or takes dead letters."},
      {.name = kDeadLetterTopic,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "The topic for records that are rejected, expired or delivered too often."},
      {.name = "share.assignment.interval.ms",
       .type = ConfigType::kInt,
       .default_value = "1000",
       .documentation = "No effect: the assignment changes when members or topics do.",
       .min = 0,
       .max = 15'000},
      {.name = "share.auto.offset.reset",
       .type = ConfigType::kString,
       .default_value = "latest",
       .documentation = "Where the group begins in a partition that it has not read yet: \"latest\", "
                        "\"earliest\", or \"by_duration:\" and how long before now, such as PT1H or P7D."},
      {.name = "share.delivery.count.limit",
       .type = ConfigType::kInt,
       .default_value = "5",
       .documentation = "The most deliveries of a record.",
       .min = 2,
       .max = 10},
      heartbeat_row(kShareHeartbeat,
                    "The time between two heartbeats of a member. If it is not below the session timeout, a "
                    "third of that counts."),
      {.name = "share.isolation.level",
       .type = ConfigType::kString,
       .default_value = "read_uncommitted",
       .documentation = "Whether records of transactions are delivered before they are committed.",
       .allowed = {"read_committed", "read_uncommitted"}},
      {.name = kShareOrdered,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation =
           "Whether a record is delivered only when all earlier records of its key are finished."},
      {.name = "share.partition.max.record.locks",
       .type = ConfigType::kInt,
       .default_value = "2000",
       .documentation = "The most records of a partition that one member may have locked.",
       .min = 100,
       .max = 10'000},
      {.name = kRecordLockDuration,
       .type = ConfigType::kInt,
       .default_value = "30000",
       .documentation = "How long a member may work on a record before another member gets it.",
       .min = 1'000,
       .max = kHalfADayMs},
      {.name = kBackoffMax,
       .type = ConfigType::kInt,
       .default_value = "60000",
       .documentation =
           "The longest wait between two deliveries of a record. Unless it is set, it is at least "
           "share.release.backoff.ms.",
       .min = 0,
       .max = kHalfADayMs},
      {.name = "share.release.backoff.mode",
       .type = ConfigType::kString,
       .default_value = "off",
       .documentation = "Whether a released record waits, and whether the wait doubles with each delivery.",
       .allowed = {"exponential", "fixed", "off"}},
      {.name = kBackoff,
       .type = ConfigType::kInt,
       .default_value = "2000",
       .documentation = "The wait after the first failed delivery; it varies by up to 20 % either way.",
       .min = 0,
       .max = kHalfADayMs},
      {.name = "share.renew.acknowledge.enable",
       .type = ConfigType::kBoolean,
       .default_value = "true",
       .documentation = "Whether a member may extend the lock of a record."},
      session_row(kShareSession, "A member that sends no heartbeat for this long is removed from the group."),
  };
  return kTable;
}

// As Java's Duration writes it: P1DT2H3M4S. None if it is not, or longer than a thousand years.
std::optional<std::int64_t> duration_ms(std::string_view text) {
  constexpr std::int64_t kMaxMs = std::int64_t{365} * 1000 * 86'400'000;
  if (!text.starts_with('P') || text.size() < 3) return std::nullopt;
  text.remove_prefix(1);
  std::int64_t sum_ms = 0;
  std::string_view units = "DTHMS";
  while (!text.empty()) {
    if (text.front() == 'T') {
      if (!units.contains('T') || text.size() == 1) return std::nullopt;
      units = "HMS";
      text.remove_prefix(1);
      continue;
    }
    std::int64_t count = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (error != std::errc{} || count < 0 || text.empty()) return std::nullopt;
    const std::size_t unit = units.find(text.front());
    const bool is_time = !units.contains('T');
    if (unit == std::string_view::npos || is_time == (text.front() == 'D')) return std::nullopt;
    const std::int64_t unit_ms = text.front() == 'D'   ? 86'400'000
                                 : text.front() == 'H' ? 3'600'000
                                 : text.front() == 'M' ? 60'000
                                                       : 1'000;
    if (count > (kMaxMs - sum_ms) / unit_ms) return std::nullopt;
    sum_ms += count * unit_ms;
    units.remove_prefix(unit + 1);
    text.remove_prefix(1);
  }
  return sum_ms;
}

std::optional<std::pair<GroupStart, std::int64_t>> start_of(std::string_view value) {
  if (value == "latest") return std::pair(GroupStart::kLatest, std::int64_t{0});
  if (value == "earliest") return std::pair(GroupStart::kEarliest, std::int64_t{0});
  if (!value.starts_with(kByDuration)) return std::nullopt;
  const auto before_ms = duration_ms(value.substr(kByDuration.size()));
  if (!before_ms) return std::nullopt;
  return std::pair(GroupStart::kByDuration, *before_ms);
}

std::int32_t number_in(std::string_view checked) {
  std::int32_t number = 0;
  std::from_chars(checked.data(), checked.data() + checked.size(), number);
  return number;
}

// Null if the group has none that this program can read.
const std::string* own_value(const Configs& configs, std::string_view name) {
  const auto set = configs.find(std::string(name));
  return set != configs.end() && !check_group_config(name, set->second) ? &set->second : nullptr;
}

}  // namespace

std::span<const TopicConfig> group_configs() {
  return group_table();
}

const TopicConfig* find_group_config(std::string_view name) {
  const auto it = std::ranges::find(group_table(), name, &TopicConfig::name);
  return it == group_table().end() ? nullptr : &*it;
}

std::optional<std::string> check_group_config(std::string_view name, std::string_view value) {
  const TopicConfig* config = find_group_config(name);
  if (config == nullptr) return fmt::format("there is no setting \"{}\" of groups", name);
  if (name == "share.auto.offset.reset" && !start_of(value))
    return fmt::format(
        "{} must be latest, earliest, or by_duration: and a duration such as PT1H or P7D, not \"{}\"", name,
        value);
  if (name == kDeadLetterTopic && !value.empty() && !is_valid_topic_name(value))
    return fmt::format("{} must be the name of a topic, and \"{}\" is none", name, value);
  if (name == kDeadLetterTopic && value.starts_with("__"))
    return fmt::format("{} must not begin with \"__\", as internal topics do", name);
  return check_value(*config, value);
}

std::optional<std::string> check_broker_rules(std::string_view name, std::string_view value,
                                              const GroupDefaults& defaults) {
  const auto at_most = [&](std::int32_t bound, std::string_view of_broker) -> std::optional<std::string> {
    if (number_in(value) <= bound) return std::nullopt;
    return fmt::format("{} must be at most {}, not {}. The brokers' {} sets this bound", name, bound, value,
                       of_broker);
  };
  // The bounds of "share.session.timeout.ms" are "group.share.min.session.timeout.ms" and "...max...".
  const auto within = [&](std::int32_t least, std::int32_t most) -> std::optional<std::string> {
    if (number_in(value) >= least && number_in(value) <= most) return std::nullopt;
    const std::size_t dot = name.find('.');
    return fmt::format(
        "{0} must be between {1} and {2}, not {3}. The brokers' group.{4}.min{5} and group.{4}.max{5} set these "
        "bounds",
        name, least, most, value, name.substr(0, dot), name.substr(dot));
  };
  const SessionDefaults& sessions =
      name.starts_with("share.") ? defaults.share_sessions : defaults.consumer_sessions;
  if (name == kConsumerSession || name == kShareSession)
    return within(sessions.timeout_min_ms, sessions.timeout_max_ms);
  if (name == kConsumerHeartbeat || name == kShareHeartbeat)
    return within(sessions.heartbeat_interval_min_ms, sessions.heartbeat_interval_max_ms);
  if (name == kRecordLockDuration)
    return at_most(defaults.record_lock_duration_max_ms, kRecordLockDurationMax);
  if (name == kBackoff || name == kBackoffMax) return at_most(defaults.backoff_max_ms, kBackoffMaxOfBroker);
  if (name == kDeadLetterTopic && !value.empty() && !value.starts_with(defaults.dead_letter_prefix))
    return fmt::format("{} must begin with \"{}\", and \"{}\" does not", name, defaults.dead_letter_prefix,
                       value);
  return std::nullopt;
}

GroupSettings group_settings(const Configs& configs, const GroupDefaults& defaults) {
  const auto own = [&](std::string_view name) { return own_value(configs, name); };
  const auto value = [&](std::string_view name) {
    const std::string* text = own(name);
    return text != nullptr ? std::string_view(*text) : find_group_config(name)->default_value;
  };
  const auto number = [&](std::string_view name) { return number_in(value(name)); };
  const auto number_or = [&](std::string_view name, std::int32_t of_broker) {
    const std::string* text = own(name);
    return text != nullptr ? number_in(*text) : of_broker;
  };
  const auto [start, before_ms] = *start_of(value("share.auto.offset.reset"));
  const std::string_view backoff = value("share.release.backoff.mode");
  return {
      .record_lock_duration_ms = std::min(number_or(kRecordLockDuration, defaults.record_lock_duration_ms),
                                          defaults.record_lock_duration_max_ms),
      .delivery_count_limit = number_or("share.delivery.count.limit", defaults.delivery_count_limit),
      .partition_max_record_locks =
          number_or("share.partition.max.record.locks", defaults.partition_max_record_locks),
      .assignment_interval_ms = number("share.assignment.interval.ms"),
      .renew_acknowledge_enable = value("share.renew.acknowledge.enable") == "true",
      .reads_committed = value("share.isolation.level") == "read_committed",
      .start = start,
      .start_before_ms = before_ms,
      .backoff_ms = backoff == "off" ? 0 : number(kBackoff),
      .backoff_max_ms = std::min(number_or(kBackoffMax, std::max(number(kBackoffMax), number(kBackoff))),
                                 defaults.backoff_max_ms),
      .backoff_doubles = backoff == "exponential",
      .dead_letter_topic = std::string(value(kDeadLetterTopic)),
      .copies_dead_letters = value("errors.deadletterqueue.copy.record.enable") == "true",
      .is_ordered = value(kShareOrdered) == "true"};
}

SessionTimes session_times(const Configs& configs, SessionKind kind, const GroupDefaults& defaults) {
  const bool is_share = kind == SessionKind::kShare;
  const SessionDefaults& broker = is_share ? defaults.share_sessions : defaults.consumer_sessions;
  SessionTimes times{broker.timeout_ms, broker.heartbeat_interval_ms};
  // The bounds may have changed since the group set a value, and they may cross.
  if (const std::string* own = own_value(configs, is_share ? kShareSession : kConsumerSession))
    times.timeout_ms = std::max(broker.timeout_min_ms, std::min(number_in(*own), broker.timeout_max_ms));
  if (const std::string* own = own_value(configs, is_share ? kShareHeartbeat : kConsumerHeartbeat))
    times.heartbeat_interval_ms = std::max(broker.heartbeat_interval_min_ms,
                                           std::min(number_in(*own), broker.heartbeat_interval_max_ms));
  if (times.heartbeat_interval_ms >= times.timeout_ms) times.heartbeat_interval_ms = times.timeout_ms / 3;
  return times;
}

GroupSettings in_topic(GroupSettings settings, const QueueSettings& topic) {
  if (!topic.rules) return settings;
  const QueueRules& rules = *topic.rules;
  settings.record_lock_duration_ms = rules.lock_ms;
  settings.delivery_count_limit = rules.tries;
  settings.reads_committed = true;
  settings.start = GroupStart::kEarliest;
  settings.backoff_ms = rules.backoff_ms;
  settings.backoff_max_ms = rules.backoff_max_ms;
  settings.backoff_doubles = true;
  settings.dead_letter_topic = rules.dead_letter_topic;
  settings.copies_dead_letters = true;
  settings.is_ordered = settings.is_ordered || rules.is_ordered;
  settings.is_paused = rules.is_paused;
  settings.limits = rules.limits();
  return settings;
}

}  // namespace kontiki::metadata
