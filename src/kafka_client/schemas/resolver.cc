#include "kafka_client/schemas/resolver.h"

#include "kafka_client/schemas/sources.h"

#include <fmt/format.h>

#include <set>
#include <tuple>

namespace kontiki::kafka_client {
namespace {

static_assert(schema::kTextBytesMax == kSchemaBytesMax);

Task<schema::Source> source_of_query(Client& client, const SchemaQuery& query) {
  const SchemaSet found = co_await find_schema(client, query);
  SchemaResolver resolver(client);
  co_return co_await resolver.source_of(found.schemas.begin()->second);
}

}  // namespace

Task<schema::Source> schema_source(Client& client, std::int32_t id) {
  const SchemaQuery query{.of = SchemaQuery::kSchema, .id = id};
  co_return co_await source_of_query(client, query);
}

Task<schema::Source> schema_source(Client& client, const Uuid& guid) {
  const SchemaQuery query{.of = SchemaQuery::kSchema, .id = StoredSchema::kNoId, .guid = guid};
  co_return co_await source_of_query(client, query);
}

void SchemaResolver::prefer(const SchemaSet& set) {
  for (const auto& [place, one] : set.versions) {
    const FoundSchema found{one, set.schemas.at(one.id)};
    targets_[place] = found;
    if (!one.is_deleted) targets_[{one.subject, SchemaVersion::kLatest}] = found;
  }
}

Task<FoundSchema> SchemaResolver::target_of(const SchemaReference& reference) {
  const SchemaSet::Place place(reference.subject, reference.version);
  if (const auto known = targets_.find(place); known != targets_.end()) co_return known->second;
  const auto finding = find_version(client_, reference.subject, reference.version, true);
  auto found = co_await attempt(finding);
  if (!found && found.error().status() == 404)
    co_await refuse_schema(SchemaFault::kBadSchema, fmt::format("The reference '{}' has no target. {}",
                                                                reference.name, found.error().message));
  if (found) targets_.emplace(place, *found);
  co_return co_await std::move(found);
}

// Depth first, so that each schema stands behind those that it needs. An import may have brought a cycle.
Task<schema::Source> SchemaResolver::source_of(const std::string& type, const std::string& text,
                                               const std::vector<SchemaReference>& references) {
  const auto format = schema::format_named(type);
  if (!format)
    co_await refuse_schema(SchemaFault::kBadSchema, "The schema's type must be AVRO, PROTOBUF or JSON.");
  schema::Source source{*format, text, {}};
  std::size_t bytes = text.size();
  std::set<std::tuple<std::string, std::string, std::int32_t>> met;
  std::vector<std::pair<SchemaReference, std::size_t>>
      path;  // each with the number of its references that are done
  const auto enter = [&](const SchemaReference& one) {
    if (met.emplace(one.name, one.subject, one.version).second) path.emplace_back(one, 0);
  };
  for (const SchemaReference& direct : references)
    for (enter(direct); !path.empty();) {
      const FoundSchema target = co_await target_of(path.back().first);
      if (target.stored.type != type)
        co_await refuse_schema(SchemaFault::kBadSchema,
                               fmt::format("The reference '{}' names a schema of the type {}.",
                                           path.back().first.name, target.stored.type));
      const std::size_t depth = path.size();
      while (path.size() == depth && path.back().second < target.stored.references.size())
        enter(target.stored.references[path.back().second++]);
      if (path.size() == depth) {
        std::string its_text = co_await schema_text(target.stored);
        bytes += its_text.size();
        source.references.push_back({path.back().first.name, std::move(its_text)});
        path.pop_back();
      }
      if (met.size() > schema::kReferencesMax || bytes > schema::kSourceBytesMax)
        co_await refuse_schema(SchemaFault::kTooLarge,
                               fmt::format("A schema may refer to {} others, with {} MiB in all.",
                                           schema::kReferencesMax, schema::kSourceBytesMax >> 20));
    }
  co_return source;
}

Task<schema::Source> SchemaResolver::source_of(const StoredSchema& stored) {
  const std::string text = co_await schema_text(stored);
  co_return co_await source_of(stored.type, text, stored.references);
}

Task<> SchemaResolver::parse(const schema::Source& source, schema::Age age, const Use& use) {
  const auto work = [&]() -> Outcome<> {
    const auto parsed = schema::parse(source, age);
    if (parsed) return use(*parsed);
    return refuse_schema(parsed.error().too_large ? SchemaFault::kTooLarge : SchemaFault::kBadSchema,
                         "Invalid schema: " + parsed.error().message);
  };
  if (!run_aside_) co_return co_await work();
  const Task<> working = coro::aside(client_.loop().executor, run_aside_, work);
  co_await working;
}

Task<> SchemaResolver::parse(const StoredSchema& stored, const Use& use) {
  const schema::Source source = co_await source_of(stored);
  co_await parse(source, schema::Age::kKnown, use);
}

}  // namespace kontiki::kafka_client
