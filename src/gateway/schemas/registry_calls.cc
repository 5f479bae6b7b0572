#include "gateway/schemas/registry_calls.h"

#include "cli/text_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::gateway {
namespace {

Outcome<> check_registry_parameters(Call& call, std::string_view obeyed) {
  if (call.parameters().empty()) return {};
  const Names names{
      .obeyed = obeyed,
      .harmless = "subject deleted normalize format referenceFormat findTags verbose force offset limit"};
  if (auto checked = check_parameters(call, names); !checked) return checked;
  for (const std::string_view name : {"deleted", "deletedOnly", "deleted_only", "latestOnly", "normalize",
                                      "permanent", "force", "defaultToGlobal", "fetchMaxId"})
    if (const std::string text = cli::lower_case(call.parameter(name).value_or("false"));
        text != "true" && text != "false")
      return unexpected(call.flag(name).error());
  for (const auto& number : {call.number("offset", 0, 0, INT32_MAX), call.number("limit", -1, -1, INT32_MAX)})
    if (!number) return unexpected(number.error());
  return {};
}

Task<Answer> serve_registry_call(Call& call, std::string_view parameters,
                                 const std::function<Task<Answer>(Call&)>& handler) {
  constexpr std::string_view kMediaType = "application/vnd.schemaregistry.v1+json";
  co_await check_registry_parameters(call, parameters);
  Answer answer = co_await handler(call);
  if (call.accepts(kMediaType)) answer.response.content_type = kMediaType;
  co_return answer;
}

}  // namespace

void add_registry_route(Routes& routes, std::string_view method, std::string_view path, Effect effect,
                        std::string_view parameters, std::function<Task<Answer>(Call&)> handler) {
  routes.add({method, path, effect, kAnyNames, [parameters, serve = std::move(handler)](Call& call) {
                return serve_registry_call(call, parameters, serve);
              }});
}

// Python writes True.
bool registry_flag(const Call& call, std::string_view name) {
  return cli::lower_case(call.parameter(name).value_or("")) == "true";
}

std::pair<std::size_t, std::size_t> registry_range(const Call& call, std::size_t size) {
  const std::size_t first = std::min(size, static_cast<std::size_t>(*call.number("offset", 0, 0, INT32_MAX)));
  const std::int64_t limit = *call.number("limit", -1, -1, INT32_MAX);
  return {first, limit <= 0 ? size : std::min(size, first + static_cast<std::size_t>(limit))};
}

Answer registry_list(const Call& call, const json::array& all) {
  const auto [first, end] = registry_range(call, all.size());
  return {json::array(all.begin() + first, all.begin() + end)};
}

json::array subjects_json(std::span<const SchemaVersion> versions) {
  json::array names;
  for (const SchemaVersion& one : versions)
    if (names.empty() || names.back().get_string() != one.subject) names.emplace_back(one.subject);
  return names;
}

// Clients write ":*:" for all contexts, and ":.:" for the default one, which is the only one here.
std::string subject_prefix(const Call& call) {
  const std::string prefix = call.parameter("subjectPrefix").value_or("");
  return prefix.substr(prefix.starts_with(":*:") || prefix.starts_with(":.:") ? 3 : 0);
}

kafka_client::SchemaResolver resolver_for(Call& call) {
  return kafka_client::SchemaResolver(*call.client, call.services.options.run_aside);
}

// As at Confluent, a format of one type means nothing for the others. Clients ask before they know the type.
Task<std::string> served_text(Call& call, const StoredSchema& stored) {
  const std::string format = call.parameter("format").value_or("");
  if (format == "resolved" && stored.type == "AVRO" && !stored.references.empty())
    co_await refuse(Code::kBadRequest,
                    "Kontiki does not write references out. Ask without format=resolved, and follow them.");
  std::string text = co_await kafka_client::schema_text(stored);
  if (stored.type != "PROTOBUF") co_return text;
  if (format != "serialized") co_return schema::portable_proto_text(text);
  const kafka_client::SchemaResolver::Use print = [&text](const schema::Parsed& parsed) -> Outcome<> {
    text = parsed->serialized();
    return {};
  };
  kafka_client::SchemaResolver resolver = resolver_for(call);
  co_await resolver.parse(stored, print);
  co_return text;
}

Answer bare_schema(std::string text) {
  Answer answer = Answer::of_text("");
  answer.response.body = std::move(text);
  return answer;
}

}  // namespace kontiki::gateway
