// The calls that create, find, change and delete queues.
#include "broker/api/hidden_topics.h"
#include "gateway/sqs/actions.h"
#include "gateway/sqs/attributes.h"
#include "gateway/sqs/policies.h"
#include "gateway/sqs/unenforced.h"
#include "kafka_client/jobs/purge.h"
#include "kafka_client/jobs/queues.h"
#include "metadata/names.h"
#include "metadata/settings/sqs_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::string_view kFifoEnding = ".fifo";
constexpr std::int32_t kPageSizeMax = 1000;

// The broker would also take a topic for letters, or a queue of the other kind.
Task<> check_dead_letter_queue(Client& client, const SettingChanges& settings, bool is_fifo) {
  const auto named = settings.find(std::string(metadata::kQueueDeadLetters));
  const std::string name = named == settings.end() ? "" : named->second.value_or("");
  if (name.empty()) co_return;
  const Task<Queue> finding = queue_named(client, name);
  const Outcome<Queue> target = co_await attempt(finding);
  if (!target && fault_of(target.error()) != Fault::kQueueDoesNotExist) co_await unexpected(target.error());
  if (!target || target->is_fifo() != is_fifo)
    co_await invalid(fmt::format("The RedrivePolicy must name a {} queue that exists, and {} is none.",
                                 is_fifo ? "FIFO" : "standard", quoted_text(name)));
}

Outcome<> check_new_name(std::string_view name, const SettingChanges& given) {
  const bool is_fifo = name.ends_with(kFifoEnding);
  if (name.size() > 80 || !is_plain_name(name.substr(0, name.size() - (is_fifo ? kFifoEnding.size() : 0))))
    return invalid(
        fmt::format("A queue's name has 1 to 80 letters, digits, '-' and '_', and that of a FIFO queue "
                    "ends in .fifo. {} is no such name.",
                    quoted_text(name)));
  if (is_fifo && !given.contains(std::string(metadata::kQueueOrdered)))
    return invalid("A queue whose name ends in .fifo needs the attribute FifoQueue=true.");
  return {};
}

// An attribute shows some settings only roughly, such as a retention without an end. So an attribute that a client writes
// back as it is shown changes nothing. `seen`: the queue as_shown().
Outcome<SettingChanges> changes_to(const Queue& queue, const Queue& seen, const Request& request,
                                   const Terms& terms) {
  const json::object discreet = attributes_of(seen, request.region);
  const json::object shown = attributes_of(queue, request.region);
  const auto settings_of_one = [&](std::string_view name, std::string_view value) {
    json::object one;
    one[name] = value;
    return settings_for(one, queue.is_fifo(), terms);
  };
  SettingChanges changes;
  for (const auto& entry : map_in(request.arguments, "Attributes")) {
    const std::string_view text = entry.value().get_string();
    if (text.contains(broker::kHiddenTopic) && text == text_in(discreet, entry.key())) continue;
    Outcome<SettingChanges> wanted = settings_of_one(entry.key(), text);
    if (!wanted) return wanted;
    const Outcome<SettingChanges> now =
        settings_of_one(entry.key(), text_in(shown, entry.key()).value_or(""));
    if (!now || *now != *wanted) changes.merge(*wanted);
  }
  return changes;
}

// Creating a queue again succeeds, unless an attribute that the request gives differs.
Outcome<> check_same(const Queue& queue, const Queue& seen, const Request& request, const Terms& terms) {
  const Outcome<SettingChanges> changes = changes_to(queue, seen, request, terms);
  if (!changes) return unexpected(changes.error());
  for (const auto& [name, value] : *changes)
    if (!mean_the_same(name, queue.setting(name), value.value_or("")))
      return fault(
          Fault::kQueueNameExists,
          fmt::format("The queue '{}' exists with other attributes: its setting {} is '{}', not '{}'.",
                      queue.name, name, seen.setting(name), value.value_or("")));
  return {};
}

// A token is the last name of the page before.
Outcome<json::object> page_of_urls(const Request& request, const std::vector<std::string>& names,
                                   std::string_view field) {
  const auto size = number_in(request.arguments, "MaxResults", 1, kPageSizeMax);
  if (!size) return unexpected(size.error());
  const std::string prefix = request.text("QueueNamePrefix");
  json::object page;
  json::array urls;
  std::string_view last;
  for (auto at = std::ranges::upper_bound(names, request.text("NextToken")); at != names.end(); ++at) {
    if (!at->starts_with(prefix)) continue;
    if (std::cmp_equal(urls.size(), size->value_or(kPageSizeMax))) {
      page["NextToken"] = last;
      break;
    }
    last = *at;
    urls.emplace_back(request.url_of(last));
  }
  page[field] = std::move(urls);
  return page;
}

json::object object_with(std::string_view name, json::value value) {
  json::object object;
  if (!value.is_object() || !value.get_object().empty()) object[name] = std::move(value);
  return object;
}

}  // namespace

Task<json::object> create_queue(Request& request) {
  kafka_client::NewQueue wanted;
  wanted.name = request.text("QueueName");
  const bool is_fifo = wanted.name.ends_with(kFifoEnding);
  const Terms terms = terms_of(request);
  const SettingChanges given = co_await settings_for(map_in(request.arguments, "Attributes"), is_fifo, terms);
  co_await check_new_name(wanted.name, given);
  request.call.change += " " + wanted.name;
  wanted.change.partitions = 1;
  wanted.change.settings = settings_of_new_queue(given, is_fifo, request.now_ms());
  if (const json::object& tags = map_in(request.arguments, "tags"); !tags.empty()) {
    const std::string text = co_await tags_setting(tags);
    wanted.change.settings[std::string(metadata::kSqsTags)] = text;
  }

  // Programs create their queues at each start. That needs no right to create one, if it exists.
  Task<Queue> finding = queue_named(request.client(), wanted.name);
  Outcome<Queue> existing = co_await attempt(finding);
  if (!existing) {
    co_await check_dead_letter_queue(request.client(), given, is_fifo);
    const Task<kafka_client::Queue> creating = kafka_client::create_queue(request.client(), wanted);
    const Outcome<kafka_client::Queue> created = co_await attempt(creating);
    if (terms.accepts_unenforced) request.unenforced.look_soon();
    if (created) co_return object_with("QueueUrl", json::string(request.url_of(wanted.name)));
    if (created.error().code != Code::kTopicExists) co_await unexpected(created.error());
    finding = queue_named(request.client(), wanted.name);
    existing = co_await attempt(finding);
  }
  if (!existing) co_await fault(Fault::kQueueNameExists, existing.error().message);
  const Queue seen = co_await as_shown(request.client(), *existing);
  co_await check_same(*existing, seen, request, terms);
  request.call.is_dry_run = true;
  co_return object_with("QueueUrl", json::string(request.url_of(wanted.name)));
}

Task<json::object> delete_queue(Request& request) {
  const Queue queue = co_await queue_of(request);
  request.call.change += " " + queue.name;
  co_await kafka_client::delete_queue(request.client(), queue.name, true);
  co_return json::object();
}

Task<json::object> purge_queue(Request& request) {
  const Queue queue = co_await queue_of(request);
  request.call.change += " " + queue.name;
  const kafka_client::PurgeChoice all{.keeps_finished = false};
  co_await kafka_client::purge_queue(request.client(), queue.name, all);
  co_return json::object();
}

Task<json::object> get_queue_url(Request& request) {
  const Task<Queue> finding = queue_named(request.client(), request.text("QueueName"));
  const Queue queue = co_await finding;
  co_return object_with("QueueUrl", json::string(request.url_of(queue.name)));
}

Task<json::object> list_queues(Request& request) {
  const Task<std::vector<std::string>> listing = queue_names(request.client(), "");
  const std::vector<std::string> names = co_await listing;
  json::object page = co_await page_of_urls(request, names, "QueueUrls");
  if (list_in(page, "QueueUrls").empty()) page.erase("QueueUrls");
  co_return page;
}

Task<json::object> list_source_queues(Request& request) {
  const Task<Queue> finding =
      queue_or_letters_named(request.client(), std::string(name_in_url(request.text("QueueUrl"))));
  const Queue queue = co_await finding;
  const Task<std::vector<std::string>> listing = queue_names(request.client(), queue.name);
  const std::vector<std::string> names = co_await listing;
  co_return co_await page_of_urls(request, names, "queueUrls");
}

Task<json::object> get_attributes(Request& request) {
  const Queue queue = co_await queue_of(request);
  const json::array& names = list_in(request.arguments, "AttributeNames");
  bool wants_all = false;
  bool wants_counts = false;
  for (const json::value& value : names) {
    const std::string_view name = value.get_string();
    if (name != "All" && !is_attribute_name(name))
      co_await fault(Fault::kInvalidAttributeName,
                     fmt::format("There is no attribute {}.", quoted_text(name)));
    wants_all |= name == "All";
    wants_counts |= name == "All" || name.starts_with("Approximate");
  }
  const Queue seen = co_await as_shown(request.client(), queue);
  json::object all = attributes_of(seen, request.region);
  if (wants_counts) {
    const kafka_client::JobCounts counts = co_await count_messages(request.client(), queue);
    all["ApproximateNumberOfMessages"] = std::to_string(counts.ready + counts.behind_key);
    all["ApproximateNumberOfMessagesNotVisible"] =
        std::to_string(counts.locked + counts.retrying() + counts.leaving);
    // SQS has no other word for a message that is not available yet.
    all["ApproximateNumberOfMessagesDelayed"] =
        std::to_string(counts.delayed + counts.followers + counts.in_steps());
  }
  json::object asked;
  for (const auto& [name, value] : all)
    if (wants_all || std::ranges::count(names, json::value(name)) > 0) asked[name] = value;
  co_return object_with("Attributes", std::move(asked));
}

Task<json::object> set_attributes(Request& request) {
  const Queue queue = co_await queue_of(request);
  const Terms terms = terms_of(request);
  const Queue seen = co_await as_shown(request.client(), queue);
  SettingChanges settings = co_await changes_to(queue, seen, request, terms);
  const auto target = settings.find(std::string(metadata::kQueueDeadLetters));
  if (target != settings.end() && target->second != metadata::own_dead_letter_topic(queue.name))
    co_await check_dead_letter_queue(request.client(), settings, queue.is_fifo());
  if (queue.rules.is_ordered)
    settings.erase(std::string(metadata::kQueueOrdered));  // FifoQueue ends no order
  settings[std::string(metadata::kSqsModified)] = std::to_string(request.now_ms() / 1000);
  request.call.change += " " + queue.name;
  kafka_client::QueueChange change;
  change.settings = std::move(settings);
  co_await kafka_client::alter_queue(request.client(), queue.name, change);
  if (terms.accepts_unenforced) request.unenforced.look_soon();
  co_return json::object();
}

Task<json::object> change_tags(Request& request) {
  const Queue queue = co_await queue_of(request);
  request.call.change += " " + queue.name;
  const SettingEdit edit = [&request](const Queue& newest) {
    json::object tags = tags_of(newest);
    for (const auto& tag : map_in(request.arguments, "Tags")) tags[tag.key()] = tag.value();
    for (const json::value& key : list_in(request.arguments, "TagKeys")) tags.erase(key.get_string());
    return tags_setting(tags);
  };
  const std::string setting(metadata::kSqsTags);
  co_await edit_setting(request.client(), queue.name, setting, edit);
  co_return json::object();
}

Task<json::object> list_tags(Request& request) {
  const Queue queue = co_await queue_of(request);
  co_return object_with("Tags", tags_of(queue));
}

}  // namespace kontiki::gateway::sqs
