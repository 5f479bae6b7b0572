// Topics: their list, their partitions, their settings; making and deleting them.
#include "cli/units.h"
#include "gateway/admin/handlers.h"
#include "gateway/admin/previews.h"
#include "gateway/admin/queue_parts.h"
#include "gateway/admin/sorting.h"
#include "gateway/admin/survey.h"
#include "gateway/admin/warned.h"
#include "kafka_client/jobs/unfinished_work.h"
#include "kafka_client/offsets.h"
#include "kafka_client/removal.h"
#include "kafka_client/settings.h"
#include "kafka_client/tier_figures.h"
#include "metadata/tiering.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::gateway {
namespace {

// As their leaders tell them. A partition without a leader is missing.
struct Extents {
  Offsets starts;
  Offsets ends;
  Offsets messages;
  Offsets written;  // messages, with the deleted ones
  Offsets sizes;
};

Task<Extents> extents_of(Client& client, const std::vector<TopicPartition>& partitions) {
  Extents extents;
  extents.starts = co_await known_offsets_at(client, partitions, kBeginning);
  const kafka_client::LogEnds ends = co_await kafka_client::known_ends(client, partitions);
  extents.ends = ends.offsets;
  for (const auto& [one, end] : ends.offsets) {
    extents.written[one] = ends.messages_from(one, 0);
    if (extents.starts.contains(one)) extents.messages[one] = ends.messages_from(one, extents.starts[one]);
  }
  const auto finding = client.by_leader(partitions);
  const auto led = co_await attempt(finding);
  if (!led) co_return extents;  // this broker is cut off, which /api/cluster says
  for (const auto& one : *led) {
    Offsets sizes = co_await sizes_on(client, one.first, one.second);
    extents.sizes.merge(sizes);
  }
  co_return extents;
}

// -1 unless all partitions of the topic are there.
std::int64_t sum_of(const Offsets& offsets, const TopicSurvey::Topic& topic) {
  std::int64_t sum = 0;
  std::int32_t count = 0;
  for (auto at = offsets.lower_bound({topic.name, 0}); at != offsets.end() && at->first.topic == topic.name;
       ++at, ++count)
    sum += at->second;
  return count == topic.partitions ? sum : -1;
}

Task<Answer> list_topics(Call& call) {
  const Page page = co_await Page::of(call);
  const std::string name = call.parameter("kind").value_or("");
  const TopicKind kind = name == "dead-letters" ? TopicKind::kDeadLetters
                         : name == "waiting"    ? TopicKind::kWaiting
                                                : TopicKind::kAny;
  if (kind == TopicKind::kAny && !name.empty())
    co_await refuse(Code::kBadRequest, "\"kind\" must be dead-letters or waiting.");
  const Sorting sorting =
      co_await Sorting::of(call, "name partitions replication_factor messages open size_bytes");
  const Page needed = sorting.needed_for(page);
  const TopicSurvey survey = co_await survey_topics(call, needed, kind);
  std::vector<TopicPartition> partitions;
  for (const auto& topic : survey.topics)
    for (std::int32_t number = 0; number < topic.partitions; ++number)
      partitions.push_back({topic.name, number});
  const Extents extents = co_await extents_of(*call.client, partitions);
  const QueueParts parts = co_await survey_queue_parts(call);
  json::array topics;
  for (const auto& topic : survey.topics) {
    const std::int64_t messages = sum_of(extents.messages, topic);
    std::int64_t open = -1;
    if (kind != TopicKind::kAny && messages >= 0) {
      const auto counting =
          count_open(*call.client, kind == TopicKind::kWaiting, topic.name, extents.starts, extents.ends);
      const auto counted = co_await attempt(counting);
      open = counted.value_or(-1);
    }
    topics.push_back(
        json::object{{"name", topic.name},
                     {"partitions", topic.partitions},
                     {"replication_factor", topic.replication_factor},
                     {"behind", topic.behind},
                     {"offline", topic.offline},
                     {"messages", number_json(messages)},
                     {"open", number_json(open)},
                     {"written", number_json(sum_of(extents.written, topic))},
                     {"size_bytes", number_json(sum_of(extents.sizes, topic))},
                     {"queue", parts.of_topic(topic.name)},
                     {"delivery_topic",
                      topic.delivery_topic.empty() ? json::value() : json::value(topic.delivery_topic)}});
  }
  co_return Answer(json::object{{"total", survey.total}, {"topics", sorting.cut(std::move(topics), page)}});
}

// It is empty unless the topic is tiered. A user who may not read the topic's settings gets no figures.
Task<kafka_client::TiersFigures> tiers_of(Client& client, const std::string& topic,
                                          const std::vector<TopicPartition>& partitions) {
  const auto reading = read_settings(client, client.home(), SettingsOf::kTopic, topic);
  const auto settings = co_await attempt(reading);
  if (!settings || !metadata::is_tiered(kafka_client::values_of(*settings)))
    co_return kafka_client::TiersFigures();
  co_return co_await kafka_client::tier_figures(client, partitions);
}

Task<Answer> show_topic(Call& call) {
  Page page = co_await Page::of(call);
  const TopicRef topic = co_await call.client->topic(call.arguments[0]);
  std::vector<TopicPartition> partitions;
  for (TopicPartition& one : partitions_of(*topic))
    if (page.takes_next()) partitions.push_back(std::move(one));
  const Extents extents = co_await extents_of(*call.client, partitions);
  const kafka_client::TiersFigures tiers = co_await tiers_of(*call.client, call.arguments[0], partitions);
  json::array shown;
  for (const TopicPartition& one : partitions) {
    const auto& partition = topic->partitions[one.partition];
    shown.push_back(json::object{{"partition", one.partition},
                                 {"leader", number_json(partition.leader_id)},
                                 {"replicas", ids_json(partition.replica_nodes)},
                                 {"in_sync", ids_json(partition.isr_nodes)},
                                 {"start", number_json(offset_in(extents.starts, one))},
                                 {"end", number_json(offset_in(extents.ends, one))},
                                 {"size_bytes", number_json(offset_in(extents.sizes, one))}});
    if (tiers.contains(one)) kafka_client::add_tier_json(tiers.at(one), shown.back().as_object());
  }
  co_return Answer(
      json::object{{"name", *topic->name}, {"total", page.total}, {"partitions", std::move(shown)}});
}

std::string text_of(const SettingChanges& changes) {
  std::string text;
  for (const auto& [name, value] : changes) text += fmt::format(" {}={}", name, value.value_or("(default)"));
  return text;
}

Task<Answer> make_topic(Call& call) {
  const json::value body = co_await call.json_body("name partitions replication_factor settings");
  std::string error;
  const JsonFields fields(body, error);
  NewTopic topic;
  topic.name = fields.text("name");
  if (fields.has("partitions"))
    topic.partitions = static_cast<std::int32_t>(fields.number("partitions", 1, INT32_MAX));
  if (fields.has("replication_factor"))
    topic.replication_factor = static_cast<std::int16_t>(fields.number("replication_factor", 1, INT16_MAX));
  if (fields.has("settings")) topic.settings = settings_in(fields);
  co_await check_body(error);
  call.change = topic.name + text_of(topic.settings);
  const NewTopic made = co_await create_topic(*call.client, topic);
  co_return Answer(json::object{
      {"name", made.name}, {"partitions", made.partitions}, {"replication_factor", made.replication_factor}});
}

// `topics` has only this one.
Task<Answer> preview_topic_deletion(Client& client, const std::vector<std::string>& topics,
                                    std::string warning) {
  const TopicRef topic = co_await client.current_topic(topics[0]);
  co_await kafka_client::check_may_delete(client, topics);
  const std::string of_readers = co_await kafka_client::readers_warning(client, topics);
  kafka_client::append_sentence(warning, of_readers);
  const auto previewing = deletion_preview(kafka_client::refuse_loss_by_deletion(client, topics[0]), warning);
  json::object preview = co_await previewing;
  const std::vector<TopicPartition> partitions = partitions_of(*topic);
  const Extents extents = co_await extents_of(client, partitions);
  std::int64_t messages = 0;
  for (const auto& one : extents.messages) messages += one.second;
  preview["messages"] = number_json(extents.messages.size() == partitions.size() ? messages : -1);
  co_return Answer(std::move(preview));
}

Task<Answer> remove_topic(Call& call) {
  const bool is_forced = co_await call.flag("force");
  call.is_dry_run = co_await call.flag("dry_run");
  const std::vector<std::string> topics(1, call.arguments[0]);
  if (!is_forced && !call.is_dry_run) co_await kafka_client::refuse_loss_by_deletion(*call.client, topics[0]);
  std::string warning = co_await kafka_client::topic_deletion_warning(*call.client, topics[0]);
  if (call.is_dry_run) co_return co_await preview_topic_deletion(*call.client, topics, warning);
  co_await delete_topic(*call.client, call.arguments[0]);
  co_return Answer(warned(json::object(), warning));
}

Task<Answer> show_settings(Call& call) {
  const auto settings =
      co_await read_settings(*call.client, call.client->home(), SettingsOf::kTopic, call.arguments[0]);
  constexpr std::array kTypes{"unknown", "boolean", "string", "int", "short", "long", "double", "list"};
  json::array shown;
  for (const Setting& setting : settings)
    shown.push_back(
        json::object{{"name", setting.name},
                     {"value", setting.value ? json::value(*setting.value) : json::value()},
                     {"is_default", !is_own(setting)},
                     {"type", kTypes[static_cast<std::size_t>(setting.config_type) % kTypes.size()]},
                     {"meaning", setting.documentation.value_or("")}});
  co_return Answer(json::object{{"settings", std::move(shown)}});
}

Task<Answer> alter_settings(Call& call) {
  const json::value body = co_await call.json_body("settings dry_run");
  std::string error;
  const JsonFields fields(body, error);
  const SettingChanges changes = settings_in(fields);
  call.is_dry_run = fields.flag("dry_run");
  co_await check_body(error);
  call.change = text_of(changes);
  const json::object effect = co_await settings_effect(*call.client, call.arguments[0], changes);
  co_await change_settings(*call.client, SettingsOf::kTopic, call.arguments[0], changes, call.is_dry_run);
  co_return Answer(effect);
}

}  // namespace

SettingChanges settings_in(const JsonFields& fields) {
  SettingChanges changes;
  const json::object* given = fields.field("settings").if_object();
  if (given == nullptr) {
    fields.reject("settings", "an object");
    return changes;
  }
  for (const auto& one : *given) {
    const std::string name(one.key());
    std::optional<std::string>& value = changes[name];
    if (one.value().is_null()) continue;
    value = one.value().is_string() ? std::string(one.value().get_string()) : json_text(one.value());
    if (!name.ends_with(".ms") && !name.ends_with(".bytes")) continue;
    const auto number =
        name.ends_with(".ms") ? cli::parse_duration_ms(*value) : cli::parse_size_bytes(*value);
    if (number) value = std::to_string(*number);  // else the broker says what is wrong
  }
  return changes;
}

void add_topic_routes(Routes& routes) {
  routes.add({"GET", "/api/topics", Effect::kReads, "filter skip limit sort kind", list_topics});
  routes.add({"POST", "/api/topics", Effect::kChanges, "", make_topic});
  routes.add({"GET", "/api/topics/{}", Effect::kReads, "skip limit", show_topic});
  routes.add({"DELETE", "/api/topics/{}", Effect::kChanges, "force dry_run", remove_topic});
  routes.add({"GET", "/api/topics/{}/settings", Effect::kReads, "", show_settings});
  routes.add({"PATCH", "/api/topics/{}/settings", Effect::kChanges, "", alter_settings});
}

}  // namespace kontiki::gateway
