// A program declares its queues and topics at each start. These routes create one, or change only what differs. So a
// user needs no right to alter while nothing differs, and many processes may send the same request at once.
#include "gateway/admin/handlers.h"
#include "gateway/admin/queue_changes.h"
#include "kafka_client/jobs/key_order.h"
#include "metadata/settings/queue_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

using kafka_client::QueueChange;

Answer ensured(const std::string& name, const std::vector<std::string>& warnings) {
  json::array shown;
  for (const std::string& one : warnings)
    if (!one.empty()) shown.emplace_back(one);
  return Answer(json::object{{"name", name}, {"warnings", std::move(shown)}});
}

// A rule that is off only by default has to be stored, or a job would turn it on.
bool is_off_by_default(std::string_view setting, const metadata::QueueRules::Unset& unset) {
  if (setting == metadata::kQueuePriorities) return unset.priorities;
  if (setting == metadata::kQueueBatches) return unset.batches;
  return unset.unique_ids && (setting == metadata::kQueueUnique || setting == metadata::kQueueUniqueUntil);
}

struct QueueDifference {
  QueueChange change;
  bool is_needed = false;             // false: the queue works as wanted, or may do so, without the change
  std::vector<std::string> warnings;  // for a user who may not make such a change
};

QueueDifference queue_difference(const QueueChange& wanted, const kafka_client::QueueReport& found) {
  const kafka_client::Queue& queue = found.queue;
  QueueDifference difference{{.settings = wanted.settings}, !wanted.settings.empty(), {}};
  // An operator may have added partitions.
  if (wanted.partitions > queue.partitions) {
    difference.change.partitions = wanted.partitions;
    difference.is_needed = true;
  }
  std::vector<std::string_view> unstored;
  for (const auto& [setting, value] : wanted.rules) {
    const metadata::QueueRule& rule = metadata::queue_rule(setting);
    if (!rule.has_field() && !found.keep_ms)
      difference.warnings.push_back(fmt::format(
          "keep_ms of the queue '{}' stays as it is, because this user may neither read nor alter it. To have it "
          "checked, allow describe-configs on the topic.",
          queue.name));
    else if (value != (rule.has_field() ? rule.value_in(queue.rules) : std::to_string(*found.keep_ms)))
      difference.is_needed = true;
    else if (is_off_by_default(setting, queue.rules.unset))
      unstored.push_back(rule.json);
    else
      continue;
    difference.change.rules[setting] = value;
  }
  if (!unstored.empty())
    difference.warnings.push_back(fmt::format(
        "A job may still turn on {} in the queue '{}', because this user may not alter it. To prevent that, allow "
        "alter-configs on the topic.",
        fmt::join(unstored, " and "), queue.name));
  return difference;
}

Task<Answer> ensure_queue(Call& call) {
  const std::string known = new_queue_fields();
  const json::value body = co_await call.json_body(known);
  const kafka_client::NewQueue wanted = co_await new_queue_in(body, call.arguments[0]);
  call.change = json_text(body);
  std::vector<std::string> warnings;
  const auto finding = kafka_client::find_queue(*call.client, wanted.name);
  Outcome<kafka_client::Queue> queue = co_await attempt(finding);
  if (!queue && queue.error().code == Code::kNoTopic) {
    const auto making = make_queue(*call.client, wanted);
    Outcome<ChangedQueue> made = co_await attempt(making);
    if (made) warnings.push_back(made->warning);
    if (made) co_return ensured(wanted.name, warnings);
    if (made.error().code != Code::kTopicExists) co_await std::move(made);
    queue = co_await kafka_client::find_queue(*call.client, wanted.name);
  }
  kafka_client::QueueReport found;
  found.queue = co_await std::move(queue);
  co_await kafka_client::read_retention(*call.client, found);
  const QueueDifference difference = queue_difference(wanted.change, found);
  call.is_dry_run = !difference.is_needed && difference.warnings.empty();
  if (call.is_dry_run) co_return ensured(wanted.name, warnings);
  const auto changing = change_queue(*call.client, wanted.name, difference.change);
  Outcome<ChangedQueue> changed = co_await attempt(changing);
  call.is_dry_run = !changed && changed.error().code == Code::kForbidden && !difference.is_needed;
  if (call.is_dry_run) co_return ensured(wanted.name, difference.warnings);
  const ChangedQueue done = co_await std::move(changed);
  warnings.push_back(done.warning);
  co_return ensured(wanted.name, warnings);
}

Task<Answer> ensure_topic(Call& call) {
  const json::value body = co_await call.json_body("partitions settings");
  std::string error;
  const JsonFields fields(body, error);
  NewTopic wanted;
  wanted.name = call.arguments[0];
  if (fields.has("partitions"))
    wanted.partitions = static_cast<std::int32_t>(fields.number("partitions", 1, INT32_MAX));
  if (fields.has("settings")) wanted.settings = settings_in(fields);
  co_await check_body(error);
  call.change = json_text(body);
  std::vector<std::string> warnings;
  const auto finding = call.client->current_topic(wanted.name);
  Outcome<TopicRef> found = co_await attempt(finding);
  if (!found && found.error().code == Code::kNoTopic) {
    const auto making = create_topic(*call.client, wanted);
    Outcome<NewTopic> made = co_await attempt(making);
    if (made) co_return ensured(wanted.name, warnings);
    if (made.error().code != Code::kTopicExists) co_await std::move(made);
    found = co_await call.client->current_topic(wanted.name);
  }
  const TopicRef topic = co_await std::move(found);
  if (std::ssize(topic->partitions) < wanted.partitions)
    co_await refuse(
        Code::kConflict,
        fmt::format("The topic '{0}' has only {1} partition(s). More would move its keys. To add them: "
                    "kontiki topic alter {0} --partitions {2}",
                    wanted.name, topic->partitions.size(), wanted.partitions));
  SettingChanges changes = wanted.settings;
  if (!changes.empty()) {
    const std::vector<Setting> present =
        co_await read_settings(*call.client, SettingsOf::kTopic, wanted.name);
    for (const Setting& one : present)
      if (const auto given = changes.find(one.name); given != changes.end() && given->second == one.value)
        changes.erase(given);
  }
  call.is_dry_run = changes.empty();
  if (call.is_dry_run) co_return ensured(wanted.name, warnings);
  const std::string warning = co_await kafka_client::guard_key_order(*call.client, wanted.name, changes);
  co_await change_settings(*call.client, SettingsOf::kTopic, wanted.name, changes);
  warnings.push_back(warning);
  co_return ensured(wanted.name, warnings);
}

}  // namespace

void add_ensure_routes(Routes& routes) {
  routes.add({"PUT", "/api/queues/{}", Effect::kChanges, "", ensure_queue});
  routes.add({"PUT", "/api/topics/{}", Effect::kChanges, "", ensure_topic});
}

}  // namespace kontiki::gateway
