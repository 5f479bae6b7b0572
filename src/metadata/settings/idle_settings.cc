#include "metadata/settings/idle_settings.h"

#include "base/limits.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace kontiki::metadata {
namespace {

// While it applies, the settings have no effect.
struct IdleRule {
  std::vector<std::string_view> names;
  bool applies;
  std::string_view why;
};

std::int64_t whole_number(std::string_view text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

std::vector<std::string> idle_among(const Configs& set, const TopicConfig* (*find)(std::string_view),
                                    std::span<const IdleRule> rules) {
  constexpr std::string_view kNever = "No effect";
  std::vector<std::string> sentences;
  for (const auto& setting : set) {
    const TopicConfig* config = find(setting.first);
    if (config == nullptr) continue;
    const auto rule = std::ranges::find_if(rules, [&](const IdleRule& one) {
      return one.applies && std::ranges::count(one.names, setting.first) > 0;
    });
    if (rule != rules.end()) {
      sentences.push_back(fmt::format("{}={} has no effect {}", setting.first, setting.second, rule->why));
    } else if (config->documentation.starts_with(kNever) && setting.second != config->default_value) {
      std::string_view why = config->documentation.substr(kNever.size());
      why.remove_suffix(1);
      sentences.push_back(fmt::format("{}={} has no effect{}", setting.first, setting.second, why));
    }
  }
  return sentences;
}

// Kafka obeys these values.
std::vector<IdleRule> rules_of_sizes(const Configs& all) {
  const auto number = [&](std::string_view name) { return whole_number(readable_topic_config(all, name)); };
  return {{{"segment.bytes"}, topic_settings(all).segment_bytes > number("segment.bytes"), "below 1 MiB"},
          {{"max.message.bytes"},
           number("max.message.bytes") > static_cast<std::int64_t>(limits::kRequestBytesMax),
           "above 100 MiB, the size of the largest request"}};
}

}  // namespace

std::vector<std::string> ignored_kafka_settings(Configs set) {
  std::erase_if(set, [](const auto& one) { return is_own_topic_config(one.first); });
  return idle_among(set, &find_topic_config, rules_of_sizes(set));
}

std::vector<std::string> ignored_group_settings(const Configs& set) {
  return idle_among(set, &find_group_config, {});
}

std::vector<std::string> idle_topic_settings(const Configs& all, const Configs& set) {
  const auto value = [&](std::string_view name) { return readable_topic_config(all, name); };
  const auto number = [&](std::string_view name) { return whole_number(value(name)); };
  const bool deletes = value("cleanup.policy").contains("delete");
  std::vector<std::string_view> of_sqs;
  for (const TopicConfig& config : topic_configs())
    if (config.name.starts_with("sqs.")) of_sqs.push_back(config.name);
  constexpr std::string_view kNoDeletion = "while cleanup.policy lacks delete";
  const bool keeps_jobs = is_queue(all) && value("retention.unfinished") == "true";
  constexpr std::string_view kJobsStay = "on unfinished jobs while retention.unfinished is true";
  std::vector<IdleRule> rules = {
      {{"delete.retention.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio", "min.compaction.lag.ms"},
       !value("cleanup.policy").contains("compact"),
       "while cleanup.policy lacks compact"},
      {{"max.compaction.lag.ms"},
       value("cleanup.policy").contains("compact") &&
           number("max.compaction.lag.ms") < number("min.compaction.lag.ms"),
       "while min.compaction.lag.ms is longer"},
      {{"retention.ms"}, !deletes && number("retention.ms") >= 0, kNoDeletion},
      {{"retention.bytes"}, !deletes && number("retention.bytes") >= 0, kNoDeletion},
      {{"retention.ms"}, keeps_jobs && number("retention.ms") >= 0, kJobsStay},
      {{"retention.bytes"}, keeps_jobs && number("retention.bytes") >= 0, kJobsStay},
      {{"retention.finished.ms"}, !deletes && number("retention.finished.ms") >= 0, kNoDeletion},
      {{"retention.finished.ms"},
       number("retention.ms") >= 0 && number("retention.finished.ms") > number("retention.ms"),
       "while retention.ms is shorter"},
      {{"message.timestamp.after.max.ms", "message.timestamp.before.max.ms"},
       value("message.timestamp.type") == "LogAppendTime",
       "while message.timestamp.type is LogAppendTime"},
      {{"compression.gzip.level"}, value("compression.type") != "gzip", "while compression.type is not gzip"},
      {{"compression.lz4.level"}, value("compression.type") != "lz4", "while compression.type is not lz4"},
      {{"compression.zstd.level"}, value("compression.type") != "zstd", "while compression.type is not zstd"},
      {{"record.ttl.enable"},
       is_queue(all) && value("record.ttl.enable") == "false",
       "in a queue, which always obeys the header ttl"},
      {{kQueueBackoffMax},
       number(kQueueBackoff) == 0 && number(kQueueBackoffMax) > 0,
       "while queue.backoff.ms is 0"},
      {{kQueuePartitioners},
       is_queue(all) && value(kQueueOrdered) != "true",
       "while the topic is not an ordered queue"},
      {of_sqs, !is_queue(all), "while the topic is not a queue"},
  };
  for (IdleRule& rule : rules_of_sizes(all)) rules.push_back(std::move(rule));
  return idle_among(set, &find_topic_config, rules);
}

std::vector<std::string> idle_group_settings(const Configs& all, const Configs& set) {
  const auto value = [&](std::string_view name) {
    const auto at = all.find(std::string(name));
    return at == all.end() ? find_group_config(name)->default_value : std::string_view(at->second);
  };
  constexpr std::string_view kMode = "share.release.backoff.mode", kWait = "share.release.backoff.ms";
  constexpr std::string_view kCopies = "errors.deadletterqueue.copy.record.enable";
  const std::vector<IdleRule> rules = {
      {{kWait, kBackoffMax},
       value(kMode) == "off" && value(kWait) != "0",
       "while share.release.backoff.mode is off; set that to fixed or exponential"},
      {{kMode, kBackoffMax},
       value(kMode) != "off" && value(kWait) == "0",
       "while share.release.backoff.ms is 0"},
      {{kCopies},
       value(kCopies) == "true" && value(kDeadLetterTopic).empty(),
       "while errors.deadletterqueue.topic.name is not set"},
  };
  return idle_among(set, &find_group_config, rules);
}

}  // namespace kontiki::metadata
