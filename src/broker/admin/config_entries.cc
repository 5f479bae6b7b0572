#include "broker/admin/config_entries.h"

#include "base/limits.h"
#include "broker/shard/default_policy.h"
#include "broker/shard/live_settings.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/notes.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

using metadata::ConfigType;

bool is_asked(const ConfigQuery& query, std::string_view name) {
  if (!query.names || query.names->empty()) return true;
  return std::find(query.names->begin(), query.names->end(), name) != query.names->end();
}

// The broker's setting that is the default of a topic's or group's setting, by Kafka's names; tools look for
// them.
std::string_view broker_name_of(std::string_view setting) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 30> kNames{{
      {"cleanup.policy", "log.cleanup.policy"},
      {"consumer.heartbeat.interval.ms", "group.consumer.heartbeat.interval.ms"},
      {"consumer.session.timeout.ms", "group.consumer.session.timeout.ms"},
      {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
      {"file.delete.delay.ms", "log.segment.delete.delay.ms"},
      {"flush.messages", "log.flush.interval.messages"},
      {"flush.ms", "log.flush.interval.ms"},
      {"index.interval.bytes", "log.index.interval.bytes"},
      {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
      {"max.message.bytes", "message.max.bytes"},
      {"message.downconversion.enable", "log.message.downconversion.enable"},
      {"message.format.version", "log.message.format.version"},
      {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
      {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
      {"message.timestamp.type", "log.message.timestamp.type"},
      {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
      {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
      {"preallocate", "log.preallocate"},
      {"retention.bytes", "log.retention.bytes"},
      {"retention.ms", "log.retention.ms"},
      {"segment.bytes", "log.segment.bytes"},
      {"segment.index.bytes", "log.index.size.max.bytes"},
      {"segment.jitter.ms", "log.roll.jitter.ms"},
      {"segment.ms", "log.roll.ms"},
      {"share.assignment.interval.ms", "group.share.assignment.interval.ms"},
      {"share.delivery.count.limit", "group.share.delivery.count.limit"},
      {"share.heartbeat.interval.ms", "group.share.heartbeat.interval.ms"},
      {"share.partition.max.record.locks", "group.share.partition.max.record.locks"},
      {"share.record.lock.duration.ms", "group.share.record.lock.duration.ms"},
      {"share.session.timeout.ms", "group.share.session.timeout.ms"},
  }};
  const auto found =
      std::find_if(kNames.begin(), kNames.end(), [&](const auto& pair) { return pair.first == setting; });
  return found == kNames.end() ? setting : found->second;
}

kafka::DescribeConfigsResponse::Synonym synonym(std::string_view name, std::string_view value,
                                                ConfigSource source) {
  return {std::string(name), std::string(value), static_cast<std::int8_t>(source)};
}

// A setting of the broker: what it is called, its value, and whether the operator chose it.
struct BrokerSetting {
  std::string_view name;
  ConfigType type;
  std::string value;
  ConfigSource source;
  std::string_view documentation;
};

BrokerSetting shown_setting(const LiveSetting& setting, const BrokerOptions& options) {
  static const BrokerOptions kBuiltIn;
  const metadata::TopicConfig& config = setting.config;
  auto source =
      setting.get(options) == setting.get(kBuiltIn) ? ConfigSource::kDefault : ConfigSource::kStaticBroker;
  if (const auto stored = options.stored_for.find(config.name); stored != options.stored_for.end())
    source = stored->second == metadata::kAllBrokers ? ConfigSource::kStoredForAllBrokers
                                                     : ConfigSource::kStoredForBroker;
  return {config.name, config.type, setting.text(options), source, config.documentation};
}

// The broker's setting that is the default of a topic's or a group's.
BrokerSetting default_of(const metadata::TopicConfig& config, const BrokerOptions& options) {
  const std::string_view name = broker_name_of(config.name);
  if (const LiveSetting* live = find_live_setting(name)) return shown_setting(*live, options);
  return {name, config.type, std::string(config.default_value), ConfigSource::kDefault, config.documentation};
}

// Numbers that have a default, and whether it was left.
std::vector<BrokerSetting> number_settings(const BrokerOptions& options, std::size_t brokers,
                                           std::size_t founders) {
  using enum ConfigType;
  BrokerOptions built_in;
  built_in.seeds = options.seeds;
  const auto row = [&](std::string_view name, ConfigType type, auto value, std::string_view documentation) {
    const auto now = value(options);
    const auto source = now == value(built_in) ? ConfigSource::kDefault : ConfigSource::kStaticBroker;
    return BrokerSetting{name, type, std::to_string(now), source, documentation};
  };
  using O = const BrokerOptions&;
  return {
      row(
          "fetch.max.bytes", kInt, [](O o) { return o.limits.fetch_response_bytes_max; },
          "The size of the largest answer to a fetch, whatever the client asks for."),
      row(
          "group.initial.rebalance.delay.ms", kInt, [](O o) { return o.groups.initial_rebalance_delay_ms; },
          "How long an empty group waits for more members after the first."),
      row(
          "group.max.session.timeout.ms", kInt, [](O o) { return o.groups.session_timeout_max_ms; },
          "The longest session timeout that a member may ask for."),
      row(
          "group.max.size", kInt, [](O o) { return o.groups.group_size_max; }, "The members of a group."),
      row(
          "group.min.session.timeout.ms", kInt, [](O o) { return o.groups.session_timeout_min_ms; },
          "The shortest session timeout that a member may ask for."),
      row(
          "offset.metadata.max.bytes", kInt, [](O o) { return o.groups.offset_metadata_bytes_max; },
          "The longest metadata of a committed offset."),
      row(
          "offsets.retention.check.interval.ms", kLong,
          [](O o) { return o.groups.retention_check_interval_ms; },
          "How often the coordinator removes expired offsets."),
      row(
          "offsets.retention.minutes", kInt, [](O o) { return o.groups.offsets_retention_ms / 60'000; },
          "How long committed offsets outlive their group's last member."),
      row(
          "offsets.topic.num.partitions", kInt, [](O o) { return o.coordinators; },
          "The coordinators that consumer groups are spread over."),
      row(
          "offsets.topic.replication.factor", kInt,
          [=](O o) { return o.replication_factor(o.coordinator_replication, brokers, founders); },
          "The replicas of each coordinator."),
      row(
          "producer.id.expiration.ms", kInt, [](O o) { return o.limits.producer_id_expiration_ms; },
          "Idempotent producers that are silent for longer are forgotten."),
      row(
          "queued.max.request.bytes", kLong, [](O o) { return o.limits.request_bytes_max; },
          "Memory for requests in service. Above it, the broker stops reading requests."),
      row(
          "queued.max.response.bytes", kLong, [](O o) { return o.limits.answer_bytes_max; },
          "Memory for large responses that clients have not read yet. Above it, fetches wait."),
      row(
          "socket.request.max.bytes", kInt, [](O o) { return o.limits.request_size_max; },
          "The size of the largest request."),
  };
}

std::vector<BrokerSetting> own_settings(const BrokerOptions& options, const env::Address& kafka,
                                        std::size_t brokers, std::size_t founders) {
  using enum ConfigType;
  constexpr auto kSet = ConfigSource::kStaticBroker;
  constexpr auto kBuiltIn = ConfigSource::kDefault;
  // By the names of our own flags: what is spoken there is not for everybody to know.
  const auto listeners = [](const env::Address& main, const std::optional<env::Address>& external) {
    return "KAFKA://" + main.text() + (external ? ",EXTERNAL://" + external->text() : "");
  };
  const auto& external_advertised =
      options.external_advertised ? options.external_advertised : options.external;
  const std::string id = std::to_string(options.node_id.value);
  const std::string& prefix = options.group_defaults.dead_letter_prefix;
  std::string seeds;
  for (const env::Address& seed : options.seeds) seeds += (seeds.empty() ? "" : ",") + seed.text();
  std::vector<BrokerSetting> settings = {
      {"advertised.listeners", kString, listeners(options.advertised.value_or(kafka), external_advertised),
       kSet, "The addresses that clients are told to connect to."},
      {"broker.id", kInt, id, kSet, "The id of this broker."},
      {"controller.quorum.bootstrap.servers", kList, seeds, kSet,
       "The peer addresses at which this broker looks for its cluster."},
      {"errors.deadletterqueue.topic.name.prefix", kString, prefix,
       prefix == metadata::GroupDefaults().dead_letter_prefix ? kBuiltIn : kSet,
       "The beginning of the name of every dead-letter topic."},
      {"listeners", kList, listeners(kafka, options.external), kSet,
       "The addresses on which this broker serves clients."},
      {"log.dirs", kString, options.data_dir, kSet, "The folder of this broker's data."},
      {"max.incremental.fetch.session.cache.slots", kInt, std::to_string(limits::kFetchSessionsMax), kBuiltIn,
       "Incremental fetch sessions that are remembered."},
      {"max.request.partition.size.limit", kInt, std::to_string(kDescribedPartitionsMax), kBuiltIn,
       "The partitions in one page of DescribeTopicPartitions."},
      {"node.id", kInt, id, kSet, "The id of this broker."},
  };
  for (BrokerSetting& setting : number_settings(options, brokers, founders))
    settings.push_back(std::move(setting));
  for (const LiveSetting& live : live_settings()) {
    if (!live.topic_config.empty()) continue;
    BrokerSetting& setting = settings.emplace_back(shown_setting(live, options));
    if (setting.name == "default.replication.factor")
      setting.value =
          std::to_string(options.replication_factor(options.default_replication_factor, brokers, founders));
  }
  if (!options.rack.empty())
    settings.push_back({"broker.rack", kString, options.rack, kSet, "The rack of this broker."});
  return settings;
}

// `own`: the source of what is set in `configs`.
ConfigEntries entries_of(std::span<const metadata::TopicConfig> table, const metadata::Configs& configs,
                         const ConfigQuery& query, ConfigSource own, const BrokerOptions& options) {
  ConfigEntries entries;
  for (const auto& config : table) {
    if (!is_asked(query, config.name)) continue;
    auto set = configs.find(std::string(config.name));
    BrokerSetting inherited = default_of(config, options);
    if (config.name == metadata::kKeyPartitioner &&
        metadata::is_default_partitioner(metadata::key_partitioner_of(configs))) {
      inherited.value = metadata::key_partitioner_of(configs);
      set = configs.end();
    }
    if (config.name == "retention.unfinished")
      inherited.value = metadata::topic_config_value(configs, metadata::kTakesDeadLetters);
    if (!follows_broker_default(configs, config.name)) {
      inherited.value = config.default_value;
      inherited.source = ConfigSource::kDefault;
    }
    const auto source = set == configs.end() ? inherited.source : own;
    kafka::DescribeConfigsResponse::Config entry;
    entry.name = config.name;
    entry.value = set == configs.end() ? inherited.value : set->second;
    entry.config_source = static_cast<std::int8_t>(source);
    entry.is_default = source == ConfigSource::kDefault;
    entry.config_type = static_cast<std::int8_t>(config.type);
    if (query.documentation) entry.documentation = config.documentation;
    if (query.synonyms) {
      if (set != configs.end()) entry.synonyms.push_back(synonym(config.name, set->second, source));
      entry.synonyms.push_back(synonym(inherited.name, inherited.value, inherited.source));
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

ConfigEntries entries_of(std::vector<BrokerSetting> settings, const ConfigQuery& query) {
  std::sort(settings.begin(), settings.end(),
            [](const BrokerSetting& a, const BrokerSetting& b) { return a.name < b.name; });
  ConfigEntries entries;
  for (const auto& setting : settings) {
    if (!is_asked(query, setting.name)) continue;
    kafka::DescribeConfigsResponse::Config entry;
    entry.name = setting.name;
    entry.value = setting.value;
    entry.read_only = find_live_setting(setting.name) == nullptr;
    entry.config_source = static_cast<std::int8_t>(setting.source);
    entry.is_default = setting.source == ConfigSource::kDefault;
    entry.config_type = static_cast<std::int8_t>(setting.type);
    if (query.documentation) entry.documentation = setting.documentation;
    if (query.synonyms) entry.synonyms.push_back(synonym(setting.name, setting.value, setting.source));
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace

ConfigEntries topic_config_entries(const metadata::Configs& configs, const ConfigQuery& query,
                                   const BrokerOptions& defaults) {
  return entries_of(metadata::topic_configs(), configs, query, ConfigSource::kTopic, defaults);
}

ConfigEntries group_config_entries(const metadata::Configs& configs, const ConfigQuery& query,
                                   const BrokerOptions& defaults) {
  return entries_of(metadata::group_configs(), configs, query, ConfigSource::kGroup, defaults);
}

ConfigEntries broker_config_entries(const BrokerOptions& options, const env::Address& kafka,
                                    std::size_t brokers, const ConfigQuery& query, std::size_t founders) {
  auto settings = own_settings(options, kafka, brokers, founders);
  for (const auto& config : metadata::topic_configs())
    if (!metadata::is_own_topic_config(config.name)) settings.push_back(default_of(config, options));
  return entries_of(std::move(settings), query);
}

ConfigEntries cluster_config_entries(const metadata::Configs& stored, const ConfigQuery& query) {
  std::vector<BrokerSetting> settings;
  for (const auto& [name, value] : stored) {
    if (metadata::is_note(name)) continue;
    const LiveSetting* live = find_live_setting(name);
    settings.push_back({name, live != nullptr ? live->config.type : ConfigType::kString, value,
                        ConfigSource::kStoredForAllBrokers,
                        live != nullptr ? live->config.documentation : ""});
  }
  return entries_of(std::move(settings), query);
}

}  // namespace kontiki::broker
