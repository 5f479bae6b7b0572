#include "kafka_client/schemas/schema_set.h"

#include "kafka/compression.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace kontiki::kafka_client {

unexpected<Problem> refuse_schema(SchemaFault fault, std::string message) {
  if (!message.ends_with('.')) message += '.';
  return refuse(static_cast<Code>(fault), std::move(message));
}

Outcome<> schema_outcome(const Result<void, SchemaRefusal>& verdict) {
  if (verdict) return {};
  return refuse_schema(verdict.error().fault, verdict.error().message);
}

bool has_fault(const Problem& problem, SchemaFault fault) {
  return problem.code == static_cast<Code>(fault);
}

Outcome<StoredSchema> packed_schema(std::string_view type, std::string_view text,
                                    std::vector<SchemaReference> references) {
  if (text.size() > kSchemaBytesMax)
    return refuse_schema(SchemaFault::kTooLarge, fmt::format("The schema has {} bytes, and may have {}.",
                                                             text.size(), kSchemaBytesMax));
  const auto packed = kafka::compress(Codec::kZstd, as_bytes(text));
  if (!packed) return refuse(Code::kKafka, "The schema cannot be compressed.");
  StoredSchema stored{.type = std::string(type),
                      .packed = Slice::copy_of(packed->bytes()),
                      .references = std::move(references)};
  const std::string digest = sasl::md5(schema_identity(text, stored.references));
  std::memcpy(stored.guid.bytes.data(), digest.data(), stored.guid.bytes.size());
  return stored;
}

Outcome<std::string> schema_text(const StoredSchema& stored) {
  const auto text = kafka::decompress(Codec::kZstd, stored.packed.bytes(), kSchemaBytesMax);
  if (!text)
    return refuse(Code::kKafka, fmt::format("The text of schema {} cannot be decompressed.", stored.id));
  return std::string(text->text());
}

void SchemaSet::add(SchemaPage page) {
  for (const SubjectHead& one : page.subjects) subjects[one.subject] = one;
  for (const SchemaVersion& one : page.versions) versions[{one.subject, one.version}] = one;
  highest_id = std::max(highest_id, page.highest_id);
  for (StoredSchema& one : page.schemas) {
    const std::int32_t id = one.id;
    highest_id = std::max(highest_id, id);
    schemas.emplace(id, std::move(one));
  }
}

// The first page has the highest id, so that no registration takes an id of a later page.
std::vector<SchemaPage> SchemaSet::pages() const {
  std::vector<SchemaPage> all{{.highest_id = highest_id}};
  std::set<std::int32_t> ids;
  std::size_t bytes = 0;
  const auto page_for = [&](const std::string& subject) -> SchemaPage& {
    if (bytes >= kSchemaPageBytes) {
      all.emplace_back();
      ids.clear();
      bytes = 0;
    }
    bytes += kSchemaItemBytes + subject.size();
    return all.back();
  };
  for (const auto& [name, head] : subjects) page_for(name).subjects.push_back(head);
  for (const auto& [place, one] : versions) {
    SchemaPage& page = page_for(one.subject);
    page.versions.push_back(one);
    if (ids.insert(one.id).second) bytes += page.schemas.emplace_back(schemas.at(one.id)).bytes();
  }
  return all;
}

std::vector<SchemaVersion> SchemaSet::listed(bool with_deleted) const {
  std::vector<SchemaVersion> all;
  for (const auto& [place, one] : versions)
    if (with_deleted || !one.is_deleted) all.push_back(one);
  return all;
}

SchemaSettings SchemaSet::own_settings(const std::string& subject) const {
  const auto at = subjects.find(subject);
  return at == subjects.end() ? SchemaSettings() : at->second.settings;
}

bool SchemaSet::is_blank() const {
  return versions.empty() &&
         std::ranges::all_of(subjects, [](const auto& one) { return one.second == SubjectHead(); });
}

void SchemaSet::keep_only(const std::set<std::string>& topics) {
  const auto is_kept = [&](const std::string& subject) {
    const std::string topic(topic_of_subject(subject));
    return topic == subject || topics.contains(topic);
  };
  std::erase_if(subjects, [&](const auto& one) { return !is_kept(one.first); });
  std::vector<Place> open;
  for (const auto& [place, one] : versions)
    if (is_kept(one.subject)) open.push_back(place);
  auto all_versions = std::exchange(versions, {});
  const auto all_schemas = std::exchange(schemas, {});
  while (!open.empty()) {
    auto version = all_versions.extract(open.back());
    open.pop_back();
    if (version.empty()) continue;
    const StoredSchema& its = all_schemas.at(version.mapped().id);
    versions.insert(std::move(version));
    if (!schemas.emplace(its.id, its).second) continue;
    for (const SchemaReference& one : its.references) open.emplace_back(one.subject, one.version);
  }
}

namespace {

// A source that has skipped ids has gone back in time, and may have given a lost version's number to another schema. The
// registry then moves the lost schema to a new version. That must not change the meaning of a reference.
bool may_move_version(const SchemaVersion& lost, const SchemaSet& wanted, const SchemaSet& own) {
  if (wanted.highest_id < kSkippedSchemaIds) return false;
  const StoredSchema& successor = wanted.schemas.at(wanted.versions.at({lost.subject, lost.version}).id);
  if (successor.is_same(own.schemas.at(lost.id))) return true;
  const auto names_it = [&](const SchemaReference& one) {
    return one.subject == lost.subject && one.version == lost.version;
  };
  return std::ranges::none_of(own.schemas, [&](const auto& one) {
    return !wanted.schemas.contains(one.first) && std::ranges::any_of(one.second.references, names_it);
  });
}

Outcome<> check_no_schema_clash(const SchemaSet& wanted, const SchemaSet& own, SchemaImport kind) {
  for (const auto& [place, one] : own.versions) {
    const auto same_id = wanted.schemas.find(one.id);
    const auto same_place = wanted.versions.find(place);
    const bool id_clashes =
        same_id != wanted.schemas.end() && !same_id->second.is_same(own.schemas.at(one.id));
    if (!id_clashes && (same_place == wanted.versions.end() || same_place->second.id == one.id)) continue;
    if (!id_clashes && kind == SchemaImport::kOfMirror && may_move_version(one, wanted, own)) continue;
    return refuse(
        Code::kConflict,
        fmt::format(
            "Version {} of subject '{}' has the id {} in this cluster, and the source {}. If no record needs "
            "this cluster's schema, remove it with `kontiki schema delete --permanent`.",
            one.version, one.subject, one.id,
            id_clashes ? "has another schema under that id"
                       : fmt::format("gives that version the id {}", same_place->second.id)));
  }
  return {};
}

}  // namespace

Outcome<SchemaSet> missing_schemas(const SchemaSet& wanted, const SchemaSet& own, SchemaImport kind,
                                   std::int32_t further) {
  if (auto checked = check_no_schema_clash(wanted, own, kind); !checked) return unexpected(checked.error());
  const bool restores = kind == SchemaImport::kOfBackup;
  SchemaSet missing;
  if (wanted.highest_id > own.highest_id)
    missing.highest_id = restores ? after_skipped_schema_ids(wanted.highest_id, further) : wanted.highest_id;
  for (const auto& [place, one] : wanted.versions) {
    const auto known = own.versions.find(place);
    if (known == own.versions.end() || known->second.id != one.id ||
        (!restores && one.is_deleted && !known->second.is_deleted))
      missing.add({.versions = {one}, .schemas = {wanted.schemas.at(one.id)}});
  }
  for (auto [name, head] : wanted.subjects) {
    const SubjectHead known = own.subjects.contains(name) ? own.subjects.at(name) : SubjectHead();
    const bool is_in_use = name.empty() ? !own.is_blank() : known.settings != SchemaSettings();
    if (restores && is_in_use) head.settings = known.settings;
    if (restores && head.last_version > known.last_version)
      head.last_version = after_skipped_versions(head.last_version, further);
    if (head.settings != known.settings || head.last_version > known.last_version)
      missing.subjects[name] = head;
  }
  if (kind != SchemaImport::kOfMirror) return missing;
  for (const auto& [place, one] : own.versions) {
    const auto head = wanted.subjects.find(one.subject);
    if (!one.is_deleted && head != wanted.subjects.end() && one.version <= head->second.last_version &&
        !wanted.versions.contains(place))
      missing.add(
          {.versions = {{one.subject, one.version, one.id, true}}, .schemas = {own.schemas.at(one.id)}});
  }
  return missing;
}

}  // namespace kontiki::kafka_client
