#include "backup/contents/saved_schemas.h"

#include "kafka_client/schemas/record_decoder.h"
#include "kafka_client/schemas/schema_json.h"
#include "model/era.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

namespace kontiki::backup {
namespace {

constexpr const char* kSchemasFile = "schemas.jsonl";

// The result is the damage; empty if there is none.
std::string add_saved_schema_line(std::string_view line, kafka_client::SchemaSet& into) {
  const auto value = parse_json(line);
  if (!value) return value.error();
  std::string error;
  const JsonFields fields(*value, error);
  if (fields.has("schema")) {
    const auto added = kafka_client::add_schema_json(*value, into);
    return added ? "" : added.error().message;
  }
  SubjectHead head{std::string(fields.text("subject")),
                   kafka_client::schema_config_in(fields, "compatibilityLevel"),
                   static_cast<std::int32_t>(fields.number("lastVersion", 0, INT32_MAX))};
  head.settings.mode = kafka_client::schema_word_in(fields, "mode");
  const auto highest_id =
      static_cast<std::int32_t>(head.subject.empty() ? fields.number("maxId", 0, INT32_MAX) : 0);
  into.add({.subjects = {head}, .highest_id = highest_id});
  return error;
}

// A record may have the schema of another topic, as a dead letter has that of its queue.
void keep_schemas_of(const std::vector<std::string>& topics, const SchemaMarks& marks,
                     kafka_client::SchemaSet& all) {
  if (topics.empty()) return;
  std::set<std::string> kept(topics.begin(), topics.end());
  kafka_client::SchemaSet own = all;
  own.keep_only(kept);
  for (const auto& [place, one] : all.versions)
    if (!own.schemas.contains(one.id) && marks.may_name(all.schemas.at(one.id)))
      kept.emplace(topic_of_subject(one.subject));
  all.keep_only(kept);
}

// A saved record may need a version that was deleted permanently after it was read. That one is saved as deleted softly.
void add_deleted_versions(const kafka_client::SchemaSet& earlier, kafka_client::SchemaSet& all) {
  for (const auto& [place, one] : earlier.versions)
    if (!all.versions.contains(place))
      all.add(
          {.versions = {{one.subject, one.version, one.id, true}}, .schemas = {earlier.schemas.at(one.id)}});
}

// A subject gives no number twice, so a missing one shows a version that came and went between the two readings.
void note_unseen_versions(const kafka_client::SchemaSet& earlier, const kafka_client::SchemaSet& all,
                          std::vector<BackupLack>& lacks) {
  for (const auto& [name, head] : all.subjects) {
    std::int32_t seen = earlier.subjects.contains(name) ? earlier.subjects.at(name).last_version : 0;
    while (seen < head.last_version && all.versions.contains({name, seen + 1})) ++seen;
    if (seen < head.last_version)
      lacks.push_back({"schemas", "",
                       fmt::format("the backup lacks version {} of subject '{}', which was added and deleted "
                                   "permanently meanwhile; make a new backup",
                                   seen + 1, name)});
  }
}

}  // namespace

void SchemaMarks::add(const RecordView& record) {
  for (const bool is_key : {true, false})
    if (const std::string_view mark = kafka_client::schema_mark_of(record, is_key); !mark.empty())
      bits_[bit_of(mark)] = true;
}

bool SchemaMarks::may_name(const StoredSchema& schema) const {
  std::string id;
  for (const int shift : {24, 16, 8, 0}) id += static_cast<char>(schema.id >> shift);
  return bits_[bit_of(id)] || bits_[bit_of(as_text(std::as_bytes(std::span(schema.guid.bytes))))];
}

Outcome<std::size_t> save_schemas(Session& session, BackupWriter& writer,
                                  const std::vector<std::string>& topics, const SchemaMarks& marks,
                                  const std::optional<kafka_client::SchemaSet>& earlier, Manifest& manifest) {
  constexpr std::string_view kWhat = "read the schemas";
  auto all = session.wait(kafka_client::read_registry(session.client(), true), kWhat);
  // A cluster without a majority needs its backup most.
  if (!all && all.error().error == kafka::ErrorCode::kNotEnoughReplicas)
    all = session.wait(kafka_client::read_registry(session.client()), kWhat);
  if (!all) return unexpected(session.failure(all.error(), kWhat));
  if (earlier) add_deleted_versions(*earlier, *all);
  keep_schemas_of(topics, marks, *all);
  if (earlier) note_unseen_versions(*earlier, *all, manifest.lacks);
  if (all->is_blank()) return 0;
  const auto write = [&](const json::object& fields) {
    return writer.add_line(kSchemasFile, manifest.schemas, json::serialize(fields));
  };
  for (const auto& [name, head] : all->subjects) {
    json::object fields = kafka_client::schema_config_json(head.settings, "compatibilityLevel");
    fields["subject"] = name;
    fields["lastVersion"] = head.last_version;
    if (!head.settings.mode.empty()) fields["mode"] = head.settings.mode;
    if (name.empty()) fields["maxId"] = all->highest_id;
    if (auto written = write(fields); !written) return unexpected(written.error());
  }
  for (const auto& [place, one] : all->versions) {
    const kafka_client::FoundSchema found{one, all->schemas.at(one.id)};
    const auto text = kafka_client::schema_text(found.stored);
    if (!text) return unexpected(session.failure(text.error()));
    if (auto written = write(kafka_client::schema_json(found, *text)); !written)
      return unexpected(written.error());
  }
  return all->schemas.size();
}

Outcome<std::size_t> restore_schemas(Session& session, const BackupReader& reader,
                                     const std::vector<std::string>& topics, const SchemaMarks& marks,
                                     const RecordTally& tally, bool only_checks) {
  kafka_client::SchemaSet saved;
  const auto read = reader.read_lines(kSchemasFile, tally,
                                      [&](std::string_view line, std::int64_t number) -> Outcome<bool> {
                                        const std::string damage = add_saved_schema_line(line, saved);
                                        if (!damage.empty())
                                          return reader.damaged_line(kSchemasFile, number, damage);
                                        return true;
                                      });
  if (!read) return unexpected(read.error());
  keep_schemas_of(topics, marks, saved);
  if (saved.is_blank()) return 0;
  const auto with_advice = [](Failure failure) {
    failure.message += "; no topic was restored, and --without-schemas leaves the schemas out";
    return unexpected(std::move(failure));
  };
  const auto own = session.run(kafka_client::read_registry(session.client()), "read the schemas");
  if (!own) return unexpected(own.error());
  const auto missing = kafka_client::missing_schemas(saved, *own, kafka_client::SchemaImport::kOfBackup,
                                                     place_in_era(term_of_restore(wall_clock_ms())));
  if (!missing) return with_advice(session.failure(missing.error()));
  if (only_checks) return saved.schemas.size();
  if (auto imported = session.run(kafka_client::import_schemas(session.client(), *missing, Uuid()),
                                  "restore the schemas");
      !imported)
    return with_advice(imported.error());
  return saved.schemas.size();
}

}  // namespace kontiki::backup
