// Registry: the reasons to refuse a change. Every broker must come to the same verdict, in every version of Kontiki.
#include "base/utf8.h"
#include "metadata/replay_levels.h"
#include "metadata/schemas/registry.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

namespace kontiki::metadata {
namespace {

unexpected<SchemaRefusal> schema_fault(SchemaFault fault, std::string message) {
  return unexpected(SchemaRefusal{fault, std::move(message)});
}

SchemaVerdict check_schema_word(std::string_view what, std::string_view word,
                                std::span<const std::string_view> known, SchemaFault fault) {
  if (word.empty() || std::ranges::count(known, word) > 0) return {};
  return schema_fault(fault, fmt::format("The {} must be one of {}.", what, fmt::join(known, ", ")));
}

bool is_registry_name(std::string_view name) {
  return !name.empty() && name.size() <= kSubjectBytesMax && is_utf8(name) &&
         std::ranges::none_of(name, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

SchemaVerdict check_schema_form(const StoredSchema& schema) {
  if (schema.id < StoredSchema::kNoId || schema.guid.is_zero() || schema.packed.empty() ||
      std::ranges::count(kSchemaTypes, schema.type) == 0)
    return schema_fault(SchemaFault::kBadSchema, "The schema lacks its id, GUID, type or text.");
  if (schema.packed.size() > kSchemaBytesMax)
    return schema_fault(SchemaFault::kTooLarge, "A schema may have 1 MiB.");
  return check_form(schema.references);
}

SchemaVerdict check_page_form(const SchemaPage& page) {
  std::set<std::int32_t> given, used;
  std::set<Registry::Place> places;
  std::size_t bytes = 0;
  for (const StoredSchema& one : page.schemas) {
    if (auto form = check_schema_form(one); !form) return form;
    given.insert(one.id);
    bytes += one.bytes();
  }
  for (const SchemaVersion& one : page.versions) {
    if (auto form = check_subject_name(one.subject); !form) return form;
    if (one.version < 1 || one.id < 0 || !places.emplace(one.subject, one.version).second)
      return schema_fault(
          SchemaFault::kBadVersion,
          fmt::format("Version {} of subject '{}' is not valid, or comes twice.", one.version, one.subject));
    used.insert(one.id);
    bytes += kSchemaItemBytes + one.subject.size();
  }
  for (const SubjectHead& one : page.subjects) {
    if (auto form = check_subject_name(one.subject); !form && !one.subject.empty()) return form;
    if (auto form = check_form(one.settings); !form) return form;
    bytes += kSchemaItemBytes + one.subject.size();
  }
  if (bytes > 8 * kSchemaPageBytes)
    return schema_fault(SchemaFault::kTooLarge, "A page of schemas may have 4 MiB.");
  if (given == used && given.size() == page.schemas.size()) return {};
  return schema_fault(SchemaFault::kBadSchema, "A page must have the schemas of its versions, each once.");
}

}  // namespace

SchemaVerdict check_subject_name(std::string_view subject) {
  if (!is_registry_name(subject))
    return schema_fault(
        SchemaFault::kBadSubject,
        fmt::format("A subject's name has 1 to {} bytes of UTF-8, without control characters.",
                    kSubjectBytesMax));
  if (!subject.starts_with(":.") && !subject.starts_with(":*:")) return {};
  return schema_fault(SchemaFault::kBadSubject,
                      fmt::format("The subject '{}' names a context, and Kontiki has no contexts.", subject));
}

SchemaVerdict check_form(const SchemaSettings& settings) {
  constexpr auto kFlags = std::to_array<std::string_view>({"true", "false"});
  for (const SchemaVerdict& form :
       {check_schema_word("compatibility level", settings.level, kSchemaLevels, SchemaFault::kBadLevel),
        check_schema_word("compatibility policy", settings.policy, kSchemaPolicies, SchemaFault::kBadLevel),
        check_schema_word("value of normalize", settings.normalize, kFlags, SchemaFault::kBadLevel),
        check_schema_word("mode", settings.mode, kSchemaModes, SchemaFault::kBadMode)})
    if (!form) return form;
  return {};
}

SchemaVerdict check_form(const std::vector<SchemaReference>& references) {
  if (references.size() > kSchemaReferencesMax)
    return schema_fault(SchemaFault::kTooLarge,
                        fmt::format("A schema may have {} references.", kSchemaReferencesMax));
  for (const SchemaReference& one : references) {
    if (auto form = check_subject_name(one.subject); !form) return form;
    if (!is_registry_name(one.name) || (one.version < 1 && one.version != SchemaVersion::kLatest))
      return schema_fault(
          SchemaFault::kBadSchema,
          fmt::format("The reference to subject '{}' needs a name of 1 to {} bytes, and a version from 1 on.",
                      one.subject, kSubjectBytesMax));
  }
  return {};
}

SchemaVerdict check_form(const SchemaChange& change) {
  const bool imports = change.action == SchemaChange::kImport;
  const bool registers = change.action == SchemaChange::kRegister;
  if (change.action < SchemaChange::kRegister || change.action > SchemaChange::kImport ||
      change.version < 0 || (!imports && (!change.mirror.is_zero() || change.page != SchemaPage())) ||
      (!registers && change.schema != StoredSchema()))
    return schema_fault(SchemaFault::kNotPermitted, "The action is unknown, or does not take these fields.");
  if (imports) return check_page_form(change.page);
  if (change.action != SchemaChange::kSet || !change.subject.empty())
    if (auto form = check_subject_name(change.subject); !form) return form;
  return registers ? check_schema_form(change.schema) : check_form(change.settings);
}

SchemaVerdict Registry::check(const SchemaChange& change, std::uint32_t level) const {
  if (auto form = check_form(change); !form) return form;
  if (opted_out_.contains(change.mirror))
    return schema_fault(SchemaFault::kNotPermitted, "The mirror copies no schemas.");
  if (change.action == SchemaChange::kRegister && registered(change)) return {};
  if (!followed_.empty() && change.mirror.is_zero())
    return schema_fault(
        SchemaFault::kNotPermitted,
        "A mirror copies the schemas of another cluster, so they are read-only here. Change them at "
        "its source, or promote the mirror, or alter it with --schemas false.");
  if (change.action == SchemaChange::kImport)
    return check_page(change.page, !change.mirror.is_zero() && level >= kLevelOfSkippedNumbers);
  if (change.revision != revision_of(change.subject))
    return schema_fault(SchemaFault::kOvertaken, "Another change of the subject came first. Try again.");
  const SchemaSettings& own = subject(change.subject).settings;
  const std::string mode = own.over(subject("").settings).mode;
  SchemaSettings with_old_mode = change.settings;
  with_old_mode.mode = own.mode;
  if (mode == "READONLY" && (change.action != SchemaChange::kSet || with_old_mode != own))
    return schema_fault(SchemaFault::kNotPermitted,
                        "The mode is READONLY. PUT /mode or /mode/SUBJECT changes it.");
  if (change.action == SchemaChange::kSet) return check_settings(change);
  return change.action == SchemaChange::kDelete ? check_deletion(change) : check_registration(change, mode);
}

SchemaVerdict Registry::check_registration(const SchemaChange& change, std::string_view mode) const {
  const bool has_id = change.schema.id != StoredSchema::kNoId;
  const std::int32_t last = subject(change.subject).last_version;
  if (has_id != (mode == "IMPORT"))
    return schema_fault(SchemaFault::kNotPermitted, has_id
                                                        ? "A schema may bring its id only in the mode IMPORT."
                                                        : "The mode is IMPORT, so a schema needs its id.");
  if ((!has_id && highest_id_ == INT32_MAX) || last == INT32_MAX)
    return schema_fault(SchemaFault::kNotPermitted,
                        "An import has taken the highest id or version, so none is left.");
  if (change.version > 0 &&
      (has_id ? version({change.subject, change.version}) != nullptr : change.version != last + 1))
    return schema_fault(has_id ? SchemaFault::kNotPermitted : SchemaFault::kBadSchema,
                        fmt::format("Subject '{}' cannot get version {}. Its next version is {}.",
                                    change.subject, change.version, last + 1));
  for (const SchemaReference& one : change.schema.references)
    if (const Version* target = version({one.subject, one.version});
        target == nullptr || (target->is_deleted && !has_id))
      return schema_fault(
          SchemaFault::kBadSchema,
          fmt::format("The reference '{}' names version {} of subject '{}', which is missing or deleted.",
                      one.name, one.version, one.subject));
  return check_page(page_of(change));
}

SchemaVerdict Registry::check_deletion(const SchemaChange& change) const {
  const Subject& its = subject(change.subject);
  const bool is_whole = change.version == SchemaVersion::kAll;
  const std::string what = is_whole
                               ? fmt::format("Subject '{}'", change.subject)
                               : fmt::format("Version {} of subject '{}'", change.version, change.subject);
  if (its.versions.empty())
    return schema_fault(SchemaFault::kNoSubject, fmt::format("Subject '{}' not found.", change.subject));
  if (!is_whole && !its.versions.contains(change.version))
    return schema_fault(SchemaFault::kNoVersion, what + " not found.");
  const bool is_deleted = is_whole ? its.latest() == 0 : its.versions.at(change.version).is_deleted;
  if (is_deleted && !change.is_forced)
    return schema_fault(is_whole ? SchemaFault::kSubjectDeleted : SchemaFault::kVersionDeleted,
                        what + " is deleted already. Only a permanent deletion removes its schemas.");
  if (!is_deleted && change.is_forced)
    return schema_fault(is_whole ? SchemaFault::kSubjectNotDeleted : SchemaFault::kVersionNotDeleted,
                        what + " must be deleted softly before it is deleted permanently.");
  // A deleted version is still read by its id, and needs its references for that.
  const auto stays = [&](const Place& place) {
    return !(is_whole && place.first == change.subject) && (change.is_forced || !version(place)->is_deleted);
  };
  for (const auto& [number, one] : its.versions)
    for (const std::int32_t id : referrers_of({change.subject, number}))
      if ((is_whole || number == change.version) && std::ranges::any_of(places_of(id), stays))
        return schema_fault(
            SchemaFault::kReferenced,
            fmt::format("Schema {} refers to version {} of subject '{}'. Delete that schema first.", id,
                        number, change.subject));
  return {};
}

SchemaVerdict Registry::check_settings(const SchemaChange& change) const {
  const Subject& its = subject(change.subject);
  const auto has_versions = [](const auto& one) { return one.second.latest() > 0; };
  if (change.settings.mode == "IMPORT" && its.settings.mode != "IMPORT" && !change.is_forced &&
      (change.subject.empty() ? std::ranges::any_of(subjects_, has_versions) : its.latest() > 0))
    return schema_fault(SchemaFault::kNotPermitted,
                        "There are schemas already, so the mode IMPORT needs force=true.");
  return check_page({.subjects = {{change.subject, change.settings}}});
}

SchemaVerdict Registry::check_page(const SchemaPage& page, bool may_move) const {
  const bool moves = may_move && std::ranges::all_of(page.versions, [&](const SchemaVersion& one) {
                       return std::max(one.version, subject(one.subject).last_version) <=
                              INT32_MAX - std::ssize(page.versions);
                     });
  std::size_t more = 0;
  std::map<std::string_view, std::size_t> new_versions;
  for (const StoredSchema& one : page.schemas) {
    const StoredSchema* known = schema(one.id);
    if (known == nullptr)
      more += one.bytes();
    else if (!known->is_same(one))
      return schema_fault(SchemaFault::kNotPermitted,
                          fmt::format("The id {} names another schema in this cluster.", one.id));
  }
  for (const SubjectHead& one : page.subjects) new_versions.emplace(one.subject, 0);
  for (const SchemaVersion& one : page.versions) {
    const Version* known = version({one.subject, one.version});
    if (known == nullptr || (moves && known->id != one.id))
      ++new_versions[one.subject];
    else if (known->id != one.id)
      return schema_fault(SchemaFault::kNotPermitted,
                          fmt::format("Version {} of subject '{}' has the id {} in this cluster, not {}.",
                                      one.version, one.subject, known->id, one.id));
  }
  for (const auto& [name, count] : new_versions) {
    more += (count + (subjects_.contains(name) ? 0 : 1)) * (kSchemaItemBytes + name.size());
    if (subject(name).versions.size() + count > kSubjectVersionsMax)
      return schema_fault(SchemaFault::kTooLarge,
                          fmt::format("Subject '{}' may have {} versions. Delete some permanently.", name,
                                      kSubjectVersionsMax));
  }
  if (bytes_ + more <= kSchemasBytesMax) return {};
  return schema_fault(SchemaFault::kTooLarge,
                      fmt::format("A cluster holds {} MiB of compressed schemas. Delete some permanently.",
                                  kSchemasBytesMax >> 20));
}

}  // namespace kontiki::metadata
