// Queues: their list and counts; making, changing, purging, pausing and deleting them.
#include "gateway/admin/handlers.h"
#include "gateway/admin/sorting.h"
#include "metadata/group_configs.h"
#include "remote/queue_json.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::string_view kQueueFields =
    "tries backoff_ms backoff_max_ms lock_ms ordered unique_ms keep_ms paused dead_letters partitions settings";

// A null means "no limit" or "none", as in the answers.
remote::QueueChange queue_change_in(const json::value& body, const JsonFields& fields) {
  const auto is_null = [&](std::string_view name) {
    return body.get_object().contains(name) && !fields.has(name);
  };
  const auto is_given = [&](std::string_view name) { return body.get_object().contains(name); };
  const auto time = [&](std::string_view name) {
    return is_given(name) ? std::optional(fields.number(name, 0, metadata::kHalfADayMs)) : std::nullopt;
  };
  const auto flag = [&](std::string_view name) {
    if (is_null(name)) fields.reject(name, "true or false");
    return is_given(name) ? std::optional(fields.flag(name)) : std::nullopt;
  };
  remote::QueueChange change{.backoff_ms = time("backoff_ms"),
                             .backoff_max_ms = time("backoff_max_ms"),
                             .lock_ms = time("lock_ms"),
                             .is_ordered = flag("ordered"),
                             .unique_ms = time("unique_ms"),
                             .is_paused = flag("paused")};
  if (is_given("tries"))
    change.tries = is_null("tries") ? metadata::kUnlimitedTries
                                    : static_cast<std::int32_t>(fields.number("tries", 1, 1000));
  if (is_given("keep_ms")) change.keep_ms = is_null("keep_ms") ? -1 : fields.number("keep_ms", 0, INT64_MAX);
  if (is_given("dead_letters"))
    change.dead_letter_topic = is_null("dead_letters") ? "" : fields.text("dead_letters");
  if (is_given("partitions"))
    change.partitions = static_cast<std::int32_t>(fields.number("partitions", 1, INT32_MAX));
  if (fields.has("settings")) change.settings = settings_in(fields);
  return change;
}

Task<Answer> list_queues(Call& call) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting = co_await Sorting::of(call, "name ready locked waiting dead oldest_ready_ms");
  Page page = sorting.needed_for(wanted);
  std::vector<remote::Queue> queues = co_await remote::find_queues(*call.client);
  std::vector<remote::Queue> on_page;
  for (remote::Queue& queue : queues)
    if (page.matches(queue.name) && page.takes_next()) on_page.push_back(std::move(queue));
  const std::vector<remote::JobCounts> counts = co_await remote::count_jobs(*call.client, on_page);
  json::array shown;
  for (std::size_t i = 0; i < on_page.size(); ++i) shown.push_back(remote::queue_json(on_page[i], counts[i]));
  co_return Answer(json::object{{"total", page.total}, {"queues", sorting.cut(std::move(shown), wanted)}});
}

Task<Answer> show_queue(Call& call) {
  const remote::QueueReport report = co_await remote::describe_queue(*call.client, call.arguments[0]);
  co_return Answer(remote::queue_json(report));
}

Task<Answer> make_queue(Call& call) {
  const std::string known = fmt::format("name adopt replication_factor {}", kQueueFields);
  const json::value body = co_await call.json_body(known);
  std::string error;
  const JsonFields fields(body, error);
  remote::NewQueue wanted;
  wanted.name = fields.text("name");
  wanted.adopts = fields.flag("adopt");
  wanted.change = queue_change_in(body, fields);
  if (fields.has("replication_factor"))
    wanted.replication_factor = static_cast<std::int16_t>(fields.number("replication_factor", 1, INT16_MAX));
  co_await check_body(error);
  call.change = json_text(body);
  const remote::Queue queue = co_await remote::create_queue(*call.client, wanted);
  co_return Answer(remote::queue_json(queue));
}

Task<Answer> change_queue(Call& call) {
  const json::value body = co_await call.json_body(kQueueFields);
  std::string error;
  const remote::QueueChange change = queue_change_in(body, JsonFields(body, error));
  co_await check_body(error);
  call.change = json_text(body);
  const remote::Queue queue = co_await remote::alter_queue(*call.client, call.arguments[0], change);
  co_return Answer(remote::queue_json(queue));
}

Task<Answer> pause_queue(Call& call, bool is_paused) {
  co_await call.json_body("");
  const remote::QueueChange change{.is_paused = is_paused};
  const remote::Queue queue = co_await remote::alter_queue(*call.client, call.arguments[0], change);
  co_return Answer(remote::queue_json(queue));
}

Task<Answer> empty_queue(Call& call) {
  co_await call.json_body("");
  const std::int64_t jobs = co_await remote::purge_queue(*call.client, call.arguments[0]);
  call.change = fmt::format("{} jobs", jobs);
  co_return Answer(json::object{{"name", call.arguments[0]}, {"purged", jobs}});
}

Task<Answer> remove_queue(Call& call) {
  const bool is_forced = co_await call.flag("force");
  co_await remote::delete_queue(*call.client, call.arguments[0], is_forced);
  co_return Answer(json::object());
}

}  // namespace

void add_named_queue_routes(Routes& routes) {
  routes.add({"GET", "/api/queues", Effect::kReads, "filter skip limit sort", list_queues});
  routes.add({"POST", "/api/queues", Effect::kChanges, "", make_queue});
  routes.add({"GET", "/api/queues/{}", Effect::kReads, "", show_queue});
  routes.add({"PATCH", "/api/queues/{}", Effect::kChanges, "", change_queue});
  routes.add({"DELETE", "/api/queues/{}", Effect::kChanges, "force", remove_queue});
  routes.add({"POST", "/api/queues/{}/purge", Effect::kChanges, "", empty_queue});
  routes.add({"POST", "/api/queues/{}/pause", Effect::kChanges, "",
              [](Call& call) { return pause_queue(call, true); }});
  routes.add({"POST", "/api/queues/{}/resume", Effect::kChanges, "",
              [](Call& call) { return pause_queue(call, false); }});
}

}  // namespace kontiki::gateway
