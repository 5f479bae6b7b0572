// /subjects and /compatibility: registering, finding, checking and deleting the versions of a subject.
#include "gateway/schemas/registry_calls.h"

#include <fmt/format.h>

#include <charconv>
#include <set>
#include <utility>

namespace kontiki::gateway {
namespace {

Outcome<std::int32_t> version_in_path(const Call& call) {
  if (call.arguments.size() < 2) return SchemaVersion::kAll;
  const std::string& text = call.arguments[1];
  if (text == "latest" || text == "-1") return SchemaVersion::kLatest;
  std::int32_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ptr == text.data() + text.size() &&
      number > 0)
    return number;
  return kafka_client::refuse_schema(
      SchemaFault::kBadVersion,
      fmt::format("The version must be \"latest\" or a number from 1 to {}, not '{}'.", INT32_MAX, text));
}

Task<kafka_client::SchemaOffer> offer_in_body(Call& call) {
  constexpr std::size_t kSchemaBodyBytesMax = 4 * kSchemaBytesMax;  // JSON escapes the text
  static constexpr Names kNames{
      .obeyed = "schema schemaType references id version",
      .refused = "type",
      .harmless =
          "subject guid ruleSet ts deleted schemaTags schemaTagsToAdd schemaTagsToRemove propagateSchemaTags"};
  const auto reading = call.body(kSchemaBodyBytesMax);
  auto read = co_await attempt(reading);
  if (!read && read.error().code == Code::kTooLarge)
    co_await kafka_client::refuse_schema(SchemaFault::kTooLarge,
                                         "A schema may have 1 MiB. " + read.error().message);
  const std::string text = co_await std::move(read);
  const auto body = records::parse_json(text);
  if (!body) co_await check_body(body.error());
  std::string error;
  kafka_client::SchemaOffer offer =
      kafka_client::schema_offer_in(fields_named(call, *body, kNames, error), error);
  co_await check_body(error, static_cast<Code>(SchemaFault::kBadSchema));
  if (offer.id == 0) offer.id = StoredSchema::kNoId;  // Go's clients write it for none
  offer.subject = call.arguments[0];
  offer.normalizes = registry_flag(call, "normalize");
  co_return offer;
}

Task<Answer> version_answer(Call& call, const kafka_client::FoundSchema& found) {
  const std::string text = co_await served_text(call, found.stored);
  co_return Answer(kafka_client::schema_json(found, text));
}

Task<Answer> register_version(Call& call) {
  const kafka_client::SchemaOffer offer = co_await offer_in_body(call);
  kafka_client::SchemaResolver resolver = resolver_for(call);
  const kafka_client::FoundSchema found = co_await kafka_client::register_schema(resolver, offer);
  call.is_dry_run = !found.is_new;  // each producer asks at its start
  call.change = fmt::format("version {} with id {}", found.version.version, found.version.id);
  co_return co_await version_answer(call, found);
}

Task<Answer> look_up_version(Call& call) {
  const kafka_client::SchemaOffer offer = co_await offer_in_body(call);
  kafka_client::SchemaResolver resolver = resolver_for(call);
  const kafka_client::FoundSchema found =
      co_await kafka_client::look_up_schema(resolver, offer, registry_flag(call, "deleted"));
  co_return co_await version_answer(call, found);
}

Task<Answer> check_compatibility(Call& call) {
  const std::int32_t version = co_await version_in_path(call);
  const kafka_client::SchemaOffer offer = co_await offer_in_body(call);
  kafka_client::SchemaResolver resolver = resolver_for(call);
  const auto reasons = co_await kafka_client::check_schema(resolver, offer, version);
  json::object shown;
  shown["is_compatible"] = reasons.empty();
  if (registry_flag(call, "verbose")) shown["messages"] = json::array(reasons.begin(), reasons.end());
  co_return Answer(shown);
}

Task<kafka_client::FoundSchema> version_of_call(Call& call, bool with_deleted) {
  const std::int32_t version = co_await version_in_path(call);
  co_return co_await kafka_client::find_version(*call.client, call.arguments[0], version, with_deleted);
}

Task<Answer> show_subject_version(Call& call) {
  const kafka_client::FoundSchema found = co_await version_of_call(call, registry_flag(call, "deleted"));
  co_return co_await version_answer(call, found);
}

Task<Answer> show_text_of_version(Call& call) {
  const kafka_client::FoundSchema found = co_await version_of_call(call, registry_flag(call, "deleted"));
  std::string text = co_await served_text(call, found.stored);
  co_return bare_schema(std::move(text));
}

Task<Answer> list_referrers(Call& call) {
  const kafka_client::FoundSchema found = co_await version_of_call(call, true);
  const kafka_client::SchemaQuery query{.of = kafka_client::SchemaQuery::kReferrers,
                                        .subject = call.arguments[0],
                                        .version = found.version.version,
                                        .with_schemas = false};
  const kafka_client::SchemaSet referrers = co_await kafka_client::read_schemas(*call.client, query);
  std::set<std::int32_t> ids;
  for (const SchemaVersion& one : referrers.listed(registry_flag(call, "deleted"))) ids.insert(one.id);
  co_return registry_list(call, json::array(ids.begin(), ids.end()));
}

// Python's client has a spelling of its own.
bool wants_deleted_only(const Call& call) {
  return registry_flag(call, "deletedOnly") || registry_flag(call, "deleted_only");
}

Task<Answer> list_all_subjects(Call& call) {
  const kafka_client::SchemaQuery query{.subject = subject_prefix(call), .with_schemas = false};
  const kafka_client::SchemaSet all = co_await kafka_client::read_schemas(*call.client, query);
  const bool is_deleted_only = wants_deleted_only(call);
  std::set<std::string> left_out;
  if (is_deleted_only)
    for (const SchemaVersion& one : all.listed(false)) left_out.insert(one.subject);
  auto listed = all.listed(is_deleted_only || registry_flag(call, "deleted"));
  // A subject has no head if the user sees only a version to which another schema refers.
  std::erase_if(listed, [&](const SchemaVersion& one) {
    return left_out.contains(one.subject) || !all.subjects.contains(one.subject);
  });
  co_return registry_list(call, subjects_json(listed));
}

Task<Answer> list_subject_versions(Call& call) {
  const bool is_deleted_only = wants_deleted_only(call);
  const bool with_deleted = is_deleted_only || registry_flag(call, "deleted");
  const kafka_client::SchemaSet subject =
      co_await kafka_client::find_subject(*call.client, call.arguments[0], with_deleted);
  json::array numbers;
  for (const SchemaVersion& one : subject.listed(with_deleted))
    if (one.is_deleted || !is_deleted_only) numbers.emplace_back(one.version);
  co_return registry_list(call, numbers);
}

Task<Answer> delete_subject_versions(Call& call) {
  const std::int32_t version = co_await version_in_path(call);
  const auto numbers = co_await kafka_client::delete_versions(*call.client, call.arguments[0], version,
                                                              registry_flag(call, "permanent"));
  if (version != SchemaVersion::kAll) co_return Answer(json::value(numbers.front()));
  co_return Answer(json::array(numbers.begin(), numbers.end()));
}

}  // namespace

void add_subject_routes(Routes& routes) {
  add_registry_route(routes, "GET", "/subjects", Effect::kReads,
                     "subjectPrefix deleted deletedOnly deleted_only offset limit", list_all_subjects);
  add_registry_route(routes, "POST", "/subjects/{}", Effect::kReads, "normalize deleted format",
                     look_up_version);
  add_registry_route(routes, "DELETE", "/subjects/{}", Effect::kChanges, "permanent",
                     delete_subject_versions);
  add_registry_route(routes, "GET", "/subjects/{}/versions", Effect::kReads,
                     "deleted deletedOnly deleted_only offset limit", list_subject_versions);
  add_registry_route(routes, "POST", "/subjects/{}/versions", Effect::kChanges, "normalize format",
                     register_version);
  add_registry_route(routes, "GET", "/subjects/{}/versions/{}", Effect::kReads, "deleted format",
                     show_subject_version);
  add_registry_route(routes, "DELETE", "/subjects/{}/versions/{}", Effect::kChanges, "permanent",
                     delete_subject_versions);
  add_registry_route(routes, "GET", "/subjects/{}/versions/{}/schema", Effect::kReads, "deleted format",
                     show_text_of_version);
  add_registry_route(routes, "GET", "/subjects/{}/versions/{}/referencedby", Effect::kReads,
                     "deleted offset limit", list_referrers);
  add_registry_route(routes, "POST", "/compatibility/subjects/{}/versions", Effect::kReads,
                     "normalize verbose", check_compatibility);
  add_registry_route(routes, "POST", "/compatibility/subjects/{}/versions/{}", Effect::kReads,
                     "normalize verbose", check_compatibility);
}

}  // namespace kontiki::gateway
