// Queues: their list and counts; making, changing, purging, pausing and deleting them.
#include "gateway/admin/handlers.h"
#include "gateway/admin/previews.h"
#include "gateway/admin/queue_changes.h"
#include "gateway/admin/sorting.h"
#include "gateway/admin/warned.h"
#include "kafka_client/jobs/purge.h"
#include "kafka_client/jobs/queue_json.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::gateway {
namespace {

Task<Answer> list_queues(Call& call) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting =
      co_await Sorting::of(call, "name ready locked waiting retrying dead failed oldest_ready_ms");
  Page page = sorting.needed_for(wanted);
  std::vector<kafka_client::Queue> queues = co_await kafka_client::find_queues(*call.client);
  std::vector<kafka_client::Queue> on_page;
  for (kafka_client::Queue& queue : queues)
    if (page.matches(queue.name) && page.takes_next()) on_page.push_back(std::move(queue));
  const std::vector<kafka_client::JobCounts> counts =
      co_await kafka_client::count_jobs(*call.client, on_page);
  json::array shown;
  for (std::size_t i = 0; i < on_page.size(); ++i)
    shown.push_back(kafka_client::queue_json(on_page[i], counts[i]));
  co_return Answer(json::object{{"total", page.total}, {"queues", sorting.cut(std::move(shown), wanted)}});
}

Task<Answer> show_queue(Call& call) {
  const kafka_client::QueueReport report =
      co_await kafka_client::describe_queue(*call.client, call.arguments[0]);
  co_return Answer(kafka_client::queue_json(report));
}

Task<Answer> post_queue(Call& call) {
  const std::string known = "name dry_run " + new_queue_fields();
  const json::value body = co_await call.json_body(known);
  std::string error;
  const JsonFields fields(body, error);
  const std::string name(fields.text("name"));
  call.is_dry_run = fields.flag("dry_run");
  co_await check_body(error);
  kafka_client::NewQueue wanted = co_await new_queue_in(body, name);
  wanted.change.is_dry_run = call.is_dry_run;
  call.change = json_text(body);
  const ChangedQueue made = co_await make_queue(*call.client, wanted);
  co_return Answer(warned(kafka_client::queue_json(made.queue), made.warning));
}

Task<Answer> patch_queue(Call& call) {
  const std::string known = "dry_run " + queue_change_fields();
  const json::value body = co_await call.json_body(known);
  kafka_client::QueueChange change = co_await queue_change_in(body);
  std::string error;
  call.is_dry_run = change.is_dry_run = JsonFields(body, error).flag("dry_run");
  co_await check_body(error);
  call.change = json_text(body);
  if (call.is_dry_run) {
    const kafka_client::Queue queue =
        co_await kafka_client::alter_queue(*call.client, call.arguments[0], change);
    const SettingChanges settings = co_await kafka_client::settings_of(change);
    const json::object effect = co_await settings_effect(*call.client, call.arguments[0], settings);
    json::object shown = kafka_client::queue_json(queue);
    shown.insert(effect.begin(), effect.end());
    co_return Answer(std::move(shown));
  }
  const ChangedQueue changed = co_await change_queue(*call.client, call.arguments[0], change);
  co_return Answer(warned(kafka_client::queue_json(changed.queue), changed.warning));
}

Task<Answer> pause_queue(Call& call, bool is_paused) {
  co_await call.json_body("");
  const kafka_client::Queue queue =
      co_await kafka_client::set_paused(*call.client, call.arguments[0], is_paused);
  co_return Answer(kafka_client::queue_json(queue));
}

Task<Answer> empty_queue(Call& call) {
  const json::value body = co_await call.json_body("dry_run ends");
  std::string error;
  const JsonFields fields(body, error);
  call.is_dry_run = fields.flag("dry_run");
  kafka_client::PurgeChoice choice{.is_dry_run = call.is_dry_run};
  // A null must not widen the purge.
  if (body.get_object().contains("ends")) choice.ends = offsets_in(fields, "ends");
  co_await check_body(error);
  const kafka_client::Purged purged =
      co_await kafka_client::purge_queue(*call.client, call.arguments[0], choice);
  call.change = fmt::format("{} jobs", purged.jobs);
  json::object shown{{"name", call.arguments[0]}, {"purged", purged.jobs}};
  if (call.is_dry_run) {
    shown["cancels"] = purged.cancels;
    shown["ends"] = json::array(purged.ends.begin(), purged.ends.end());
  }
  co_return Answer(std::move(shown));
}

Task<> spare_queue(Client& client, const std::string& name) {
  co_await kafka_client::plan_queue_deletion(client, name, false);
}

Task<Answer> remove_queue(Call& call) {
  const std::string& name = call.arguments[0];
  const bool is_forced = co_await call.flag("force");
  call.is_dry_run = co_await call.flag("dry_run");
  if (!call.is_dry_run) {
    co_await kafka_client::delete_queue(*call.client, name, is_forced);
    co_return Answer(json::object());
  }
  const std::vector<std::string> topics =
      co_await kafka_client::plan_queue_deletion(*call.client, name, true);
  std::string warning = co_await kafka_client::topic_deletion_warning(*call.client, name);
  const std::string of_readers = co_await kafka_client::readers_warning(*call.client, topics);
  kafka_client::append_sentence(warning, of_readers);
  const auto previewing = deletion_preview(spare_queue(*call.client, name), warning);
  json::object preview = co_await previewing;
  preview["topics"] = json::array(topics.begin(), topics.end());
  co_return Answer(std::move(preview));
}

}  // namespace

void add_named_queue_routes(Routes& routes) {
  routes.add({"GET", "/api/queues", Effect::kReads, "filter skip limit sort", list_queues});
  routes.add({"POST", "/api/queues", Effect::kChanges, "", post_queue});
  routes.add({"GET", "/api/queues/{}", Effect::kReads, "", show_queue});
  routes.add({"PATCH", "/api/queues/{}", Effect::kChanges, "", patch_queue});
  routes.add({"DELETE", "/api/queues/{}", Effect::kChanges, "force dry_run", remove_queue});
  routes.add({"POST", "/api/queues/{}/purge", Effect::kChanges, "", empty_queue});
  routes.add({"POST", "/api/queues/{}/pause", Effect::kChanges, "",
              [](Call& call) { return pause_queue(call, true); }});
  routes.add({"POST", "/api/queues/{}/resume", Effect::kChanges, "",
              [](Call& call) { return pause_queue(call, false); }});
}

}  // namespace kontiki::gateway
