// Mirrors: their list and state; making, changing, promoting and deleting them.
#include "gateway/admin/handlers.h"
#include "gateway/admin/sorting.h"
#include "kafka_client/mirrors/mirror_checks.h"
#include "kafka_client/mirrors/mirrors.h"

#include <string>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kPromotionAnswerUs = 20 * kSecondUs;  // proxies and browsers end longer requests

kafka_client::MirrorChange mirror_change_in(const json::value& body, const JsonFields& fields) {
  const auto is_given = [&body](std::string_view name) { return body.get_object().contains(name); };
  kafka_client::MirrorChange change;
  if (is_given("from")) change.from = fields.text("from");
  if (is_given("topic_pattern"))
    change.topics = fields.has("topic_pattern") ? fields.text("topic_pattern") : "";
  if (is_given("exclude_pattern"))
    change.exclude = fields.has("exclude_pattern") ? fields.text("exclude_pattern") : "";
  change.is_forced = fields.flag("force");
  if (is_given("config"))
    change.access = fields.has("config") ? fields.texts("config") : kafka_client::AccessSettings();
  if (is_given("bytes_per_second"))
    change.bytes_per_second =
        fields.has("bytes_per_second") ? fields.number("bytes_per_second", 1, INT64_MAX) : 0;
  if (fields.has("schemas")) change.copies_schemas = fields.flag("schemas");
  return change;
}

std::string without_mirror_config(json::value body) {
  if (json::value* config = body.get_object().if_contains("config")) *config = "(secret)";
  return json_text(body);
}

Task<Answer> show_mirrors(Call& call) {
  Page page = co_await Page::of(call);
  const std::vector<kafka_client::MirrorStatus> all = co_await kafka_client::list_mirrors(*call.client);
  json::array shown;
  for (const kafka_client::MirrorStatus& one : all)
    if (page.matches(one.stored.name) && page.takes_next()) shown.push_back(kafka_client::mirror_json(one));
  co_return Answer(json::object{{"total", page.total}, {"mirrors", std::move(shown)}});
}

Task<Answer> show_mirror(Call& call) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting = co_await Sorting::of(call, "name state lag lag_ms last_contact_ms");
  kafka_client::MirrorStatus status = co_await kafka_client::describe_mirror(*call.client, call.arguments[0]);
  co_await kafka_client::add_cuts(*call.client, status);
  Page page = sorting.needed_for(wanted);
  json::array topics;
  for (const auto& topic : status.topics)
    if (page.matches(topic.name) && page.takes_next())
      topics.push_back(kafka_client::mirror_topic_json(topic));
  json::object shown = kafka_client::mirror_json(status);
  shown["total"] = page.total;
  shown["topics"] = sorting.cut(std::move(topics), wanted);
  co_return Answer(shown);
}

Task<Answer> make_mirror(Call& call) {
  const json::value body =
      co_await call.json_body("name from topic_pattern exclude_pattern config bytes_per_second schemas");
  std::string error;
  const JsonFields fields(body, error);
  const std::string name(fields.text("name"));
  kafka_client::MirrorChange change = mirror_change_in(body, fields);
  change.from = fields.text("from");
  co_await check_body(error);
  call.change = without_mirror_config(body);
  const kafka_client::MirrorStatus status = co_await kafka_client::create_mirror(*call.client, name, change);
  co_return Answer(kafka_client::mirror_json(status));
}

Task<Answer> change_mirror(Call& call) {
  const json::value body =
      co_await call.json_body("from topic_pattern exclude_pattern force config bytes_per_second schemas");
  std::string error;
  const kafka_client::MirrorChange change = mirror_change_in(body, JsonFields(body, error));
  co_await check_body(error);
  call.change = without_mirror_config(body);
  co_await kafka_client::alter_mirror(*call.client, call.arguments[0], change);
  const kafka_client::MirrorStatus status =
      co_await kafka_client::describe_mirror(*call.client, call.arguments[0]);
  co_return Answer(kafka_client::mirror_json(status));
}

Task<Answer> promote_mirror(Call& call) {
  const json::value body = co_await call.json_body("force topic_pattern");
  std::string error;
  const JsonFields fields(body, error);
  kafka_client::WantedPromotion wanted{.name = call.arguments[0], .is_forced = fields.flag("force")};
  if (fields.has("topic_pattern")) {
    wanted.only = fields.text("topic_pattern");
    if (wanted.only.empty()) fields.reject("topic_pattern", "an expression that is not empty");
  }
  co_await check_body(error);
  call.change = json_text(body);
  const std::string& name = call.arguments[0];
  const std::int64_t promotion = co_await kafka_client::begin_promotion(*call.client, wanted);
  co_await kafka_client::await_promotion(*call.client, wanted, promotion, kPromotionAnswerUs);
  const kafka_client::MirrorStatus status = co_await kafka_client::describe_mirror(*call.client, name);
  co_return Answer(kafka_client::mirror_json(status));
}

Task<Answer> check_mirror(Call& call) {
  const kafka_client::WantedPromotion wanted{call.arguments[0], call.parameter("topic_pattern").value_or("")};
  const kafka_client::Inspection found = co_await kafka_client::check_promotion(*call.client, wanted, true);
  co_return Answer(kafka_client::inspection_json(found));
}

Task<Answer> copy_access_of_source(Call& call) {
  const json::value body = co_await call.json_body("dry_run");
  std::string error;
  const bool is_dry_run = JsonFields(body, error).flag("dry_run");
  co_await check_body(error);
  call.change = json_text(body);
  const kafka_client::Inspection found =
      co_await kafka_client::copy_mirror_access(*call.client, call.arguments[0], is_dry_run);
  co_return Answer(kafka_client::inspection_json(found));
}

Task<Answer> remove_mirror(Call& call) {
  co_await kafka_client::delete_mirror(*call.client, call.arguments[0]);
  co_return Answer(json::object());
}

}  // namespace

void add_mirror_routes(Routes& routes) {
  routes.add({"GET", "/api/mirrors", Effect::kReads, Page::kParameters, show_mirrors});
  routes.add({"POST", "/api/mirrors", Effect::kChanges, "", make_mirror});
  routes.add({"GET", "/api/mirrors/{}", Effect::kReads, "filter skip limit sort", show_mirror});
  routes.add({"PATCH", "/api/mirrors/{}", Effect::kChanges, "", change_mirror});
  routes.add({"DELETE", "/api/mirrors/{}", Effect::kChanges, "", remove_mirror});
  routes.add({"GET", "/api/mirrors/{}/check", Effect::kReads, "topic_pattern", check_mirror});
  routes.add({"POST", "/api/mirrors/{}/copy-access", Effect::kChanges, "", copy_access_of_source});
  routes.add({"POST", "/api/mirrors/{}/promote", Effect::kChanges, "", promote_mirror});
}

}  // namespace kontiki::gateway
