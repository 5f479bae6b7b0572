#include "kafka_client/schemas/requests.h"

#include "metadata/schemas/registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr Wait kSchemaReadWait{3'000};     // a broker may catch up first
constexpr Wait kSchemaChangeWait{10'000};  // it tries so long to get a majority to agree

template <class Request>
Task<ResponseTo<Request>> ask_registry(Client& client, const Request& request, const Wait& wait) {
  const auto asking = client.ask_any(request, wait);
  auto response = co_await attempt(asking);
  // Kafka closes the connection.
  if (!response && is_unanswered(response.error()))
    co_await client.require_kontiki("use the schema registry");
  co_return co_await std::move(response);
}

Outcome<> check_schema_answer(const auto& response, std::string_view verb, const std::string& subject) {
  if (response.error_code == kafka::ErrorCode::kNone) return {};
  return check(
      response.error_code,
      subject.empty() ? fmt::format("{} the schemas", verb) : fmt::format("{} subject '{}'", verb, subject),
      response.error_message);
}

}  // namespace

Task<SchemaSet> read_schemas(Client& client, const SchemaQuery& query) {
  if (!query.subject.empty()) co_await schema_outcome(metadata::check_subject_name(query.subject));
  SchemaSet all;
  for (SchemaQuery next = query;; next.is_current = false) {
    kafka::ReadSchemasResponse response = co_await ask_registry(client, next, kSchemaReadWait);
    co_await check_schema_answer(response, "read", query.subject);
    if (next.from_subject.empty()) all.revision = response.revision;
    all.add(std::move(response.page));
    if (response.next_subject.empty()) break;
    next.from_subject = response.next_subject;
    next.from_version = response.next_version;
  }
  const auto has_schema = [&all](const auto& one) { return all.schemas.contains(one.second.id); };
  if (query.with_schemas && !std::ranges::all_of(all.versions, has_schema))
    co_await refuse(Code::kKafka, "The broker's answer has a version without its schema.");
  co_return all;
}

Task<SchemaSet> read_registry(Client& client, bool is_current) {
  if (!co_await client.is_kontiki()) co_return SchemaSet();
  const SchemaQuery everything{.is_current = is_current};
  co_return co_await read_schemas(client, everything);
}

Task<SchemaSet> find_schema(Client& client, const SchemaQuery& query) {
  for (SchemaQuery next = query;; next.is_current = true) {
    SchemaSet found = co_await read_schemas(client, next);
    if (!found.schemas.empty()) co_return found;
    const std::string missing =
        query.guid.is_zero() ? fmt::format("Schema {} not found.", query.id) : "No schema has this GUID.";
    if (next.is_current) co_await refuse_schema(SchemaFault::kNoSchema, missing);
  }
}

unexpected<Problem> unknown_subject(const std::string& subject) {
  return refuse_schema(SchemaFault::kNoSubject, fmt::format("Subject '{}' not found.", subject));
}

Task<SchemaSet> find_subject(Client& client, const std::string& subject, bool with_deleted) {
  for (SchemaQuery query{.of = SchemaQuery::kSubject, .subject = subject, .with_schemas = false};;
       query.is_current = true) {
    SchemaSet found = co_await read_schemas(client, query);
    if (!found.listed(with_deleted).empty()) co_return found;
    if (query.is_current) co_await unknown_subject(subject);
  }
}

Task<FoundSchema> find_version(Client& client, const std::string& subject, std::int32_t version,
                               bool with_deleted) {
  for (SchemaQuery query{.of = SchemaQuery::kVersion, .subject = subject, .version = version};;
       query.is_current = true) {
    const SchemaSet read = co_await read_schemas(client, query);
    if (const auto listed = read.listed(with_deleted); !listed.empty()) {
      FoundSchema found{listed.front(), read.schemas.at(listed.front().id)};
      co_return found;
    }
    if (!query.is_current) continue;
    const SchemaQuery whole{.of = SchemaQuery::kSubject, .subject = subject, .with_schemas = false};
    const SchemaSet others = co_await read_schemas(client, whole);
    const auto left = others.listed(with_deleted);
    if (left.empty()) co_await unknown_subject(subject);
    if (query.version != SchemaVersion::kLatest)
      co_await refuse_schema(SchemaFault::kNoVersion,
                             fmt::format("Version {} of subject '{}' not found.", query.version, subject));
    query.version = left.back().version;  // all are deleted
  }
}

Task<SchemaVersion> change_schemas(Client& client, const SchemaChange& change) {
  co_await schema_outcome(metadata::check_form(change));
  const kafka::ChangeSchemasRequest request{change};
  kafka::ChangeSchemasResponse response = co_await ask_registry(client, request, kSchemaChangeWait);
  if (response.fault != 0)
    co_await refuse_schema(static_cast<SchemaFault>(response.fault), response.error_message);
  co_await check_schema_answer(response, "change", change.subject);
  co_return std::move(response.registered);
}

bool is_overtaken_in_time(Client& client, const Problem& problem, std::int64_t since_us) {
  return has_fault(problem, SchemaFault::kOvertaken) &&
         client.loop().now_us() - since_us < 2 * client.patience_us();
}

Task<std::vector<std::int32_t>> delete_versions(Client& client, const std::string& subject,
                                                std::int32_t version, bool is_permanent) {
  for (const std::int64_t since_us = client.loop().now_us();;) {
    const SchemaSet before = co_await find_subject(client, subject, true);
    std::vector<std::int32_t> numbers;
    for (const SchemaVersion& one : before.listed(is_permanent)) numbers.push_back(one.version);
    if (version == SchemaVersion::kLatest && numbers.empty()) co_await unknown_subject(subject);
    // A repeated request must not take a second version.
    if (version == SchemaVersion::kLatest) version = numbers.back();
    if (version != SchemaVersion::kAll) numbers.assign(1, version);
    const SchemaChange change{SchemaChange::kDelete, subject, before.revision, version, is_permanent};
    const auto deleting = change_schemas(client, change);
    const auto deleted = co_await attempt(deleting);
    if (deleted) co_return numbers;
    if (!is_overtaken_in_time(client, deleted.error(), since_us)) co_await unexpected(deleted.error());
  }
}

Task<SchemaSettings> edit_schema_settings(Client& client, const std::string& subject,
                                          const std::function<void(SchemaSettings&)>& edit, bool is_forced) {
  const SchemaQuery query{.of = SchemaQuery::kSubject, .subject = subject, .with_schemas = false};
  for (const std::int64_t since_us = client.loop().now_us();;) {
    const SchemaSet before = co_await read_schemas(client, query);
    SchemaChange change{.action = SchemaChange::kSet,
                        .subject = subject,
                        .revision = before.revision,
                        .is_forced = is_forced,
                        .settings = before.own_settings(subject)};
    edit(change.settings);
    const auto setting = change_schemas(client, change);
    const auto set = co_await attempt(setting);
    if (set) co_return before.own_settings(subject);
    if (!is_overtaken_in_time(client, set.error(), since_us)) co_await unexpected(set.error());
  }
}

Task<> import_schemas(Client& client, const SchemaSet& missing, const Uuid& mirror) {
  std::vector<SchemaChange> changes;
  for (SchemaPage& page : missing.pages())
    if (page != SchemaPage() || !mirror.is_zero())
      changes.push_back({.action = SchemaChange::kImport, .page = std::move(page), .mirror = mirror});
  for (const SchemaChange& change : changes) co_await schema_outcome(metadata::check_form(change));
  for (const SchemaChange& change : changes) {
    auto step = [&] { return change_schemas(client, change); };
    co_await client.insist(step);
  }
}

}  // namespace kontiki::kafka_client
