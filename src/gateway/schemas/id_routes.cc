// /schemas: schemas by id or GUID, and their list.
#include "gateway/schemas/registry_calls.h"

#include <fmt/format.h>

#include <charconv>
#include <map>
#include <memory>
#include <tuple>
#include <utility>

namespace kontiki::gateway {
namespace {

// Every consumer asks for the same few ids. An answer holds until the metadata changes, which has the access rules too.
struct ServedSchemas {
  static constexpr std::size_t kBytesMax = 4u << 20;  // then all are forgotten
  static constexpr std::size_t kEntryBytes = 1024;    // for the identity and the map

  std::uint64_t metadata_changes = 0;
  std::int64_t end_us = 0;  // a reload of --users changes rights, but not the metadata
  std::size_t bytes = 0;
  std::map<std::tuple<std::string, std::string, Identity>, std::string, std::less<>> texts =
      {};  // by path and query
};

Task<kafka_client::SchemaSet> schema_in_path(Call& call, std::int8_t of) {
  const std::string& name = call.arguments[0];
  kafka_client::SchemaQuery query{.of = of, .id = StoredSchema::kNoId};
  if (call.request.path.starts_with("/schemas/guids/"))
    query.guid = kafka_client::parse_schema_guid(name).value_or(Uuid());
  else if (std::from_chars(name.data(), name.data() + name.size(), query.id).ptr != name.data() + name.size())
    query.id = StoredSchema::kNoId;
  if (query.id < 0 && query.guid.is_zero())
    co_await kafka_client::refuse_schema(SchemaFault::kNoSchema, fmt::format("Schema '{}' not found.", name));
  co_return co_await kafka_client::find_schema(*call.client, query);
}

Task<Answer> show_schema_by_id(Call& call, ServedSchemas& served) {
  const std::uint64_t changes = call.services.broker.metadata_changes();
  const std::int64_t now_us = call.services.loop.now_us();
  if (served.metadata_changes != changes || now_us > served.end_us || served.bytes > ServedSchemas::kBytesMax)
    served = {changes, now_us + kSecondUs};
  const auto key = std::tie(call.request.path, call.request.query, call.client->identity());
  if (const auto known = served.texts.find(key); known != served.texts.end())
    co_return Answer::of_text(known->second);
  const kafka_client::SchemaSet found = co_await schema_in_path(call, kafka_client::SchemaQuery::kSchema);
  const StoredSchema& stored = found.schemas.begin()->second;
  const std::string text = co_await served_text(call, stored);
  json::object shown = kafka_client::schema_json(stored, text);
  if (registry_flag(call, "fetchMaxId")) shown["maxId"] = found.highest_id;
  std::string body = json_text(shown);
  if (served.metadata_changes == changes && served.bytes <= ServedSchemas::kBytesMax &&
      served.texts.emplace(key, body).second)
    served.bytes +=
        ServedSchemas::kEntryBytes + call.request.path.size() + call.request.query.size() + body.size();
  co_return Answer::of_text(std::move(body));
}

Task<Answer> show_text_by_id(Call& call) {
  const kafka_client::SchemaSet found = co_await schema_in_path(call, kafka_client::SchemaQuery::kSchema);
  std::string text = co_await served_text(call, found.schemas.begin()->second);
  co_return bare_schema(std::move(text));
}

Task<Answer> list_subjects_of_id(Call& call) {
  const kafka_client::SchemaSet found = co_await schema_in_path(call, kafka_client::SchemaQuery::kUses);
  co_return registry_list(call, subjects_json(found.listed(registry_flag(call, "deleted"))));
}

Task<Answer> list_versions_of_id(Call& call) {
  const kafka_client::SchemaSet found = co_await schema_in_path(call, kafka_client::SchemaQuery::kUses);
  json::array all;
  for (const SchemaVersion& one : found.listed(registry_flag(call, "deleted")))
    all.push_back(json::object{{"subject", one.subject}, {"version", one.version}});
  co_return registry_list(call, all);
}

// All texts together may be far larger than the memory, so a long answer leaves in pieces.
Task<Answer> list_all_schemas(Call& call) {
  constexpr std::size_t kPieceBytes = 256u << 10;
  kafka_client::SchemaQuery query{.subject = subject_prefix(call), .with_schemas = false};
  const kafka_client::SchemaSet all = co_await kafka_client::read_schemas(*call.client, query);
  const bool is_latest_only = registry_flag(call, "latestOnly");
  std::vector<SchemaVersion> listed;
  for (SchemaVersion& one : all.listed(registry_flag(call, "deleted"))) {
    if (is_latest_only && !listed.empty() && listed.back().subject == one.subject) listed.pop_back();
    listed.push_back(std::move(one));
  }
  const auto range = registry_range(call, listed.size());
  std::string piece = "[";
  std::string_view comma;
  for (std::size_t next = range.first; next < range.second; ++next) {
    query = {.of = kafka_client::SchemaQuery::kSchema, .id = listed[next].id};
    const kafka_client::SchemaSet its = co_await kafka_client::read_schemas(*call.client, query);
    if (its.schemas.empty()) continue;  // it was deleted meanwhile
    const kafka_client::FoundSchema found{listed[next], its.schemas.begin()->second};
    const std::string text = co_await served_text(call, found.stored);
    piece.append(std::exchange(comma, ",")).append(json_text(kafka_client::schema_json(found, text)));
    if (piece.size() < kPieceBytes) continue;
    if (call.request.is_head()) break;
    if (!call.is_streaming()) call.begin_stream("application/json");
    const Task<> writing = call.write(Slice::copy_of(std::exchange(piece, "")), kPieceBytes);
    co_await writing;
  }
  piece += ']';
  if (call.is_streaming()) call.exchange.write(Slice::copy_of(piece));
  co_return Answer::of_text(std::move(piece));
}

Task<Answer> fixed_registry_answer(const char* text) {
  co_return Answer::of_text(text);
}

}  // namespace

void add_schema_id_routes(Routes& routes) {
  const auto show = [served = std::make_shared<ServedSchemas>()](Call& call) {
    return show_schema_by_id(call, *served);
  };
  add_registry_route(routes, "GET", "/schemas/ids/{}", Effect::kReads, "format fetchMaxId", show);
  add_registry_route(routes, "GET", "/schemas/guids/{}", Effect::kReads, "format", show);
  add_registry_route(routes, "GET", "/schemas/ids/{}/schema", Effect::kReads, "format", show_text_by_id);
  add_registry_route(routes, "GET", "/schemas/ids/{}/subjects", Effect::kReads, "deleted offset limit",
                     list_subjects_of_id);
  add_registry_route(routes, "GET", "/schemas/ids/{}/versions", Effect::kReads, "deleted offset limit",
                     list_versions_of_id);
  add_registry_route(routes, "GET", "/schemas", Effect::kReads,
                     "subjectPrefix deleted latestOnly format offset limit", list_all_schemas);
  add_registry_route(routes, "GET", "/schemas/types", Effect::kReads, "",
                     [](Call&) { return fixed_registry_answer(R"(["AVRO","JSON","PROTOBUF"])"); });
  // The newest serializers ask this first. Without an association they go on with the topic's name.
  routes.add({"GET", "/associations/resources/{}/{}", Effect::kReads, kAnyNames,
              [](Call&) { return fixed_registry_answer("[]"); }});
}

}  // namespace kontiki::gateway
