#include "backup/files/backup_folder.h"

#include "base/crc32c.h"
#include "base/printable.h"
#include "cli/notice.h"
#include "kafka_client/jobs/schedules.h"
#include "kafka_client/quotas.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/topic_configs.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

namespace kontiki::backup {
namespace {

constexpr std::int64_t kPlainBackupVersion = 2;
constexpr std::int64_t kUnfinishedBackupVersion = 3;  // with pages of unfinished records
constexpr std::int64_t kScheduleBackupVersion = 4;    // with schedules
constexpr std::int64_t kDetailedBackupVersion = 5;    // with facts or ranks
// The files of this version are in compressed parts.
constexpr std::int64_t kCompressedBackupVersion = 6;
// A queue has batches. The files may be plain or compressed.
constexpr std::int64_t kBatchesBackupVersion = 7;
// A row of members has the distance from their first adds.
constexpr std::int64_t kFirstAddsBackupVersion = 8;
// A schedule has a key or a priority.
constexpr std::int64_t kScheduleDetailsBackupVersion = 9;
// A topic has steps or child jobs.
constexpr std::int64_t kBackupVersion = 10;

json::object settings_json(const SettingValues& settings) {
  json::object all;
  for (const auto& [name, value] : settings) all[name] = value;
  return all;
}

std::int32_t count_field(const JsonFields& fields, std::string_view name, std::int32_t low) {
  return static_cast<std::int32_t>(fields.number(name, low, Syntax::kIntMax));
}

json::object tally_json(const RecordTally& tally) {
  return {{"records", tally.count}, {"crc32c", tally.crc}};
}

json::array topic_ids_json(const std::vector<Uuid>& ids) {
  json::array all;
  for (const Uuid& id : ids) all.emplace_back(id.text());
  return all;
}

RecordTally saved_tally(const JsonFields& fields) {
  return {fields.number("records", 0, Syntax::kLongMax),
          static_cast<std::uint32_t>(fields.number("crc32c", 0, 0xffffffff))};
}

SavedTopic saved_topic(const JsonFields& fields) {
  // The name becomes part of a path.
  if (!metadata::is_valid_topic_name(fields.text("topic"))) fields.reject("topic", "a valid topic name");
  const auto id = fields.has("topic_id") ? Uuid::parse(fields.text("topic_id")) : std::nullopt;
  if (fields.has("topic_id") && !id) fields.reject("topic_id", "the id of a topic");
  std::vector<Uuid> earlier_ids;
  if (fields.has("earlier_ids"))
    for (const json::value& one : fields.array("earlier_ids")) {
      const auto earlier = one.is_string() ? Uuid::parse(one.get_string()) : std::nullopt;
      earlier ? earlier_ids.push_back(*earlier) : fields.reject("earlier_ids", "a list of ids of topics");
    }
  const auto offsets = [&fields](const char* name) {
    std::vector<std::int64_t> all;
    if (fields.has(name))
      for (const json::value& one : fields.array(name))
        one.is_int64() ? all.push_back(one.get_int64()) : fields.reject(name, "a list of offsets");
    return all;
  };
  return {
      std::string(fields.text("topic")),
      count_field(fields, "partitions", 1),
      count_field(fields, "replication_factor", 1),
      fields.texts("settings"),
      fields.texts("inherited"),
      saved_tally(fields),
      id,
      fields.flag("only_waiting"),
      std::move(earlier_ids),
      offsets("ends"),
      {},
      static_cast<Codec>(fields.has("codec") ? fields.number("codec", 0, static_cast<int>(Codec::kZstd)) : 0),
      fields.flag("batches"),
      offsets("starts"),
      fields.flag("steps")};
}

SavedGroup saved_group(const JsonFields& fields, std::string& error) {
  SavedGroup group{
      std::string(fields.text("group")), fields.text("type") == "share", fields.texts("settings"), {}};
  for (const json::value& one : fields.array("offsets")) {
    const JsonFields offset(one, error);
    group.offsets[{std::string(offset.text("topic")), count_field(offset, "partition", 0)}] = {
        offset.number("offset", 0, Syntax::kLongMax), std::string(offset.text("metadata"))};
  }
  return group;
}

BackupLack saved_lack(const JsonFields& fields) {
  return {std::string(fields.text("kind")), std::string(fields.has("topic") ? fields.text("topic") : ""),
          std::string(fields.text("message"))};
}

kafka_client::AccessRule saved_rule(const JsonFields& fields) {
  const auto code = [&](std::string_view name) {
    return static_cast<std::int8_t>(fields.number(name, 0, 127));
  };
  return {code("resource_type"),
          std::string(fields.text("name")),
          code("pattern_type"),
          std::string(fields.text("principal")),
          std::string(fields.text("host")),
          code("operation"),
          code("permission")};
}

}  // namespace

void RecordTally::add(std::string_view line) {
  ++count;
  crc = crc32c(as_bytes(line), crc);
}

std::vector<TopicPartition> SavedTopic::all_partitions() const {
  std::vector<TopicPartition> all;
  for (std::int32_t number = 0; number < partitions; ++number) all.push_back({name, number});
  return all;
}

std::int64_t SavedTopic::start_of(std::int32_t partition) const {
  return partition < std::ssize(starts) ? starts[static_cast<std::size_t>(partition)] : 0;
}

std::string SavedTopic::value_of(std::string_view setting) const {
  for (const SettingValues* values : {&settings, &inherited})
    if (const auto found = values->find(std::string(setting)); found != values->end()) return found->second;
  return {};
}

std::int64_t SavedTopic::retention(std::string_view setting) const {
  if (!value_of("cleanup.policy").contains("delete") || has_only_waiting) return -1;
  const std::string text = value_of(setting);
  std::int64_t limit = -1;
  std::from_chars(text.data(), text.data() + text.size(), limit);
  return std::max<std::int64_t>(limit, -1);
}

bool SavedTopic::frees_finished() const {
  return metadata::is_queue(settings) || has_only_waiting ||
         value_of(metadata::kTakesDeadLetters) == "true" || value_of("retention.unfinished") == "true" ||
         retention("retention.finished.ms") >= 0;
}

json::array lacks_json(const std::vector<BackupLack>& lacks) {
  json::array all;
  for (const BackupLack& lack : lacks)
    all.push_back({{"kind", lack.kind},
                   {"topic", lack.topic.empty() ? json::value() : json::value(lack.topic)},
                   {"message", lack.message}});
  return all;
}

std::size_t Manifest::messages() const {
  std::size_t sum = 0;
  for (const SavedTopic& topic : topics) sum += static_cast<std::size_t>(topic.records.count);
  return sum;
}

void Manifest::keep_only(const std::vector<std::string>& names) {
  const std::set<std::string> kept(names.begin(), names.end());
  std::erase_if(topics, [&](const SavedTopic& topic) { return !kept.contains(topic.name); });
  for (SavedGroup& group : groups)
    std::erase_if(group.offsets, [&](const auto& one) { return !kept.contains(one.first.topic); });
  std::erase_if(groups, [&](const SavedGroup& group) {
    const auto letters = group.settings.find(std::string(metadata::kDeadLetterTopic));
    return group.offsets.empty() && (letters == group.settings.end() || !kept.contains(letters->second));
  });
  std::erase_if(schedules, [&](const kafka::Schedule& one) { return !kept.contains(one.queue); });
  std::erase_if(lacks,
                [&](const BackupLack& one) { return !one.topic.empty() && !kept.contains(one.topic); });
  rules.clear();
  users.clear();
  quotas.clear();
}

std::string restore_mark(const Manifest& manifest) {
  RecordTally all;
  for (const SavedTopic& topic : manifest.topics)
    all.add(fmt::format("{} {} ", topic.name, topic.records.crc));
  return std::to_string(Syntax::kLongMax - 1 - all.crc);
}

void tell_lacks(std::FILE* err, const Manifest& manifest) {
  for (const BackupLack& lack : manifest.lacks)
    cli::print_notice(err, "kontiki: this backup is incomplete: {}\n", printable(lack.message));
}

std::string manifest_text(const Manifest& manifest, const PartCounts* parts) {
  json::array topics, groups, rules, users, schedules;
  for (const SavedTopic& topic : manifest.topics) {
    topics.push_back({{"topic", topic.name},
                      {"partitions", topic.partitions},
                      {"replication_factor", topic.replication_factor},
                      {"settings", settings_json(topic.settings)},
                      {"inherited", settings_json(topic.inherited)},
                      {"records", topic.records.count},
                      {"crc32c", topic.records.crc},
                      {"topic_id", topic.id ? json::value(topic.id->text()) : json::value()},
                      {"earlier_ids", topic_ids_json(topic.earlier_ids)},
                      {"ends", json::array(topic.ends.begin(), topic.ends.end())},
                      {"codec", static_cast<int>(topic.codec)},
                      {"only_waiting", topic.has_only_waiting}});
    if (topic.has_batches) topics.back().as_object()["batches"] = true;
    if (topic.has_steps) topics.back().as_object()["steps"] = true;
    if (!topic.starts.empty())
      topics.back().as_object()["starts"] = json::array(topic.starts.begin(), topic.starts.end());
  }
  for (const SavedGroup& group : manifest.groups) {
    json::array offsets;
    for (const auto& [at, one] : group.offsets)
      offsets.push_back({{"topic", at.topic},
                         {"partition", at.partition},
                         {"offset", one.offset},
                         {"metadata", one.metadata}});
    groups.push_back({{"group", group.name},
                      {"type", group.is_share ? "share" : "consumer"},
                      {"settings", settings_json(group.settings)},
                      {"offsets", offsets}});
  }
  for (const kafka_client::AccessRule& rule : manifest.rules)
    rules.push_back({{"resource_type", rule.resource_type},
                     {"name", rule.resource_name},
                     {"pattern_type", rule.resource_pattern_type},
                     {"principal", rule.principal},
                     {"host", rule.host},
                     {"operation", rule.operation},
                     {"permission", rule.permission_type}});
  for (const std::string& user : manifest.users) users.push_back(settings_json({{"user", user}}));
  for (const kafka::Schedule& schedule : manifest.schedules)
    schedules.push_back(kafka_client::schedule_json(kafka_client::Schedule{schedule}));
  const std::int64_t version = manifest.has_job_details || manifest.schemas.count > 0 ? kDetailedBackupVersion
                               : !schedules.empty()                                   ? kScheduleBackupVersion
                               : manifest.unfinished.count > 0 ? kUnfinishedBackupVersion
                                                               : kPlainBackupVersion;
  const bool has_schedule_details = std::ranges::any_of(manifest.schedules, [](const kafka::Schedule& one) {
    return !one.key.empty() || !one.priority.empty();
  });
  const bool has_batches = std::ranges::any_of(manifest.topics, &SavedTopic::has_batches);
  const bool has_steps = std::ranges::any_of(manifest.topics, &SavedTopic::has_steps);
  json::object all{{"version", has_steps                 ? kBackupVersion
                               : has_schedule_details    ? kScheduleDetailsBackupVersion
                               : manifest.has_first_adds ? kFirstAddsBackupVersion
                               : has_batches             ? kBatchesBackupVersion
                               : parts != nullptr        ? kCompressedBackupVersion
                                                         : version},
                   {"topics", topics},
                   {"groups", groups},
                   {"rules", rules},
                   {"users", users},
                   {"quotas", kafka_client::quotas_json(manifest.quotas)},
                   {"schedules", schedules},
                   {"unfinished", tally_json(manifest.unfinished)},
                   {"schemas", tally_json(manifest.schemas)},
                   {"lacks", lacks_json(manifest.lacks)},
                   {"facts", tally_json(manifest.facts)}};
  if (manifest.steps.count > 0) all["steps"] = tally_json(manifest.steps);
  json::array left;
  for (const auto& [id, partitions] : manifest.left_in_bucket)
    for (const auto& [partition, below] : partitions)
      left.push_back({{"topic_id", id.text()}, {"partition", partition}, {"below", below}});
  if (!left.empty()) all["left_in_bucket"] = std::move(left);
  if (parts != nullptr) {
    json::array counts;
    for (const auto& [file, count] : *parts) counts.push_back({{"file", file}, {"parts", count}});
    all["files"] = std::move(counts);
    all["scheduled"] = manifest.is_scheduled;
  }
  return json::serialize(all) + "\n";
}

Outcome<Manifest> parse_manifest(std::string_view text, const std::string& path) {
  const auto parsed = parse_json(text);
  if (!parsed) return failed(ExitCode::kDamaged, fmt::format("{} is damaged: {}", path, parsed.error()));
  std::string error;
  const JsonFields fields(*parsed, error);
  if (fields.number("version", 1, Syntax::kIntMax) > kBackupVersion)
    return failed(ExitCode::kUsage,
                  fmt::format("a newer version of Kontiki wrote {}; restore it with that version", path));
  Manifest manifest;
  for (const json::value& one : fields.array("topics")) manifest.topics.push_back(saved_topic({one, error}));
  for (const json::value& one : fields.array("groups"))
    manifest.groups.push_back(saved_group({one, error}, error));
  for (const json::value& one : fields.array("rules")) manifest.rules.push_back(saved_rule({one, error}));
  for (const json::value& one : fields.array("users"))
    manifest.users.emplace_back(JsonFields(one, error).text("user"));
  if (fields.has("quotas")) manifest.quotas = kafka_client::quotas_in(fields.array("quotas"), error);
  if (fields.has("schedules"))
    for (const json::value& one : fields.array("schedules"))
      manifest.schedules.push_back(kafka_client::saved_schedule({one, error}));
  if (fields.has("lacks"))
    for (const json::value& one : fields.array("lacks")) manifest.lacks.push_back(saved_lack({one, error}));
  if (fields.has("facts")) manifest.facts = saved_tally({fields.field("facts"), error});
  if (fields.has("steps")) manifest.steps = saved_tally({fields.field("steps"), error});
  if (fields.has("schemas")) manifest.schemas = saved_tally({fields.field("schemas"), error});
  if (fields.has("unfinished")) manifest.unfinished = saved_tally({fields.field("unfinished"), error});
  if (fields.has("left_in_bucket"))
    for (const json::value& one : fields.array("left_in_bucket")) {
      const JsonFields left(one, error);
      const auto id = Uuid::parse(left.text("topic_id"));
      if (!id) left.reject("topic_id", "the id of a topic");
      manifest.left_in_bucket[id.value_or(Uuid())][count_field(left, "partition", 0)] =
          left.number("below", 0, Syntax::kLongMax);
    }
  manifest.is_scheduled = fields.flag("scheduled");
  if (fields.has("files")) {
    PartCounts& parts = manifest.parts.emplace();
    for (const json::value& one : fields.array("files")) {
      const JsonFields file(one, error);
      parts[std::string(file.text("file"))] = file.number("parts", 0, Syntax::kLongMax);
    }
  }
  if (!error.empty()) return failed(ExitCode::kDamaged, fmt::format("{} is damaged: {}", path, error));
  return manifest;
}

Failure interruption() {
  return {ExitCode::kNotDelivered, "the command was interrupted"};
}

std::string records_file(const std::string& topic) {
  return fmt::format("records/{}.jsonl", topic);
}

}  // namespace kontiki::backup
