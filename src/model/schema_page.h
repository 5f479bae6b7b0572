// The values of the schema registry, as requests carry them and the metadata stores them. Their fields() are those of the
// requests. See docs/design/gateway.md.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki {

inline constexpr std::size_t kSchemaBytesMax = 1u << 20;     // of one text
inline constexpr std::size_t kSchemasBytesMax = 32u << 20;   // of all packed texts, names and versions
inline constexpr std::size_t kSchemaPageBytes = 512u << 10;  // a page ends once it has so many
inline constexpr std::size_t kSchemaItemBytes = 32;          // each value counts so many, beside its texts
inline constexpr std::size_t kSubjectBytesMax = 1000;        // also of a reference's name
inline constexpr std::size_t kSubjectVersionsMax = 10'000;
inline constexpr std::size_t kSchemaReferencesMax = 1000;
// Records and producers may have ids that lost metadata gave. New ids leave out so many.
inline constexpr std::int32_t kSkippedSchemaIds = 1 << 20;

constexpr std::int32_t after_skipped_schema_ids(std::int32_t id, std::int32_t further) {
  return std::min(id, INT32_MAX - kSkippedSchemaIds - further) + kSkippedSchemaIds + further;
}

// A subject skips as many versions, unless it has had none, or would have too few left.
constexpr std::int32_t after_skipped_versions(std::int32_t last, std::int32_t further) {
  return last == 0 || last > INT32_MAX / 2 ? last : after_skipped_schema_ids(last, further);
}

// The first of each list is the default.
inline constexpr auto kSchemaTypes = std::to_array<std::string_view>({"AVRO", "JSON", "PROTOBUF"});
inline constexpr auto kSchemaLevels = std::to_array<std::string_view>(
    {"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"});
inline constexpr auto kSchemaModes = std::to_array<std::string_view>({"READWRITE", "READONLY", "IMPORT"});
inline constexpr auto kSchemaPolicies = std::to_array<std::string_view>({"STRICT", "LENIENT"});

// The error codes of Confluent's API.
enum class SchemaFault : std::int32_t {
  kNoSubject = 40401,
  kNoVersion = 40402,
  kNoSchema = 40403,
  kSubjectDeleted = 40404,
  kSubjectNotDeleted = 40405,
  kVersionDeleted = 40406,
  kVersionNotDeleted = 40407,
  kNoLevel = 40408,
  kNoMode = 40409,
  kIncompatible = 40901,
  kBadSchema = 42201,
  kBadVersion = 42202,
  kBadLevel = 42203,
  kBadMode = 42204,
  kNotPermitted = 42205,
  kReferenced = 42206,
  kOtherId = 42207,
  kBadSubject = 42208,
  kTooLarge = 42209,
  kOvertaken = 50303,  // our own: the subject has changed since it was read
};

struct SchemaRefusal {
  SchemaFault fault;
  std::string message;
};

struct SchemaReference {
  std::string name = {};
  std::string subject = {};
  std::int32_t version = 0;

  friend bool operator==(const SchemaReference&, const SchemaReference&) = default;
  template <class V>
  void fields(V& v) {
    v("name", name);
    v("subject", subject);
    v("version", version);
  }
};

struct StoredSchema {
  static constexpr std::int32_t kNoId = -1;

  std::int32_t id = kNoId;
  Uuid guid = {};
  std::string type = {};
  Slice packed = {};  // the text, by zstd
  std::vector<SchemaReference> references = {};

  // Two versions of zstd may pack one text differently, and two registries may give it different GUIDs.
  bool is_same(const StoredSchema& other) const {
    return type == other.type && references == other.references &&
           (guid == other.guid || packed == other.packed);
  }
  std::size_t bytes() const;
  friend bool operator==(const StoredSchema&, const StoredSchema&) = default;
  template <class V>
  void fields(V& v) {
    v("id", id);
    v("guid", guid);
    v("type", type);
    v("packed", packed);
    v("references", references);
  }
};
// The GUID of a schema is the MD5 of these bytes.
std::string schema_identity(std::string_view text, const std::vector<SchemaReference>& references);

struct SchemaVersion {
  static constexpr std::int32_t kAll = 0;
  static constexpr std::int32_t kLatest = -1;

  std::string subject = {};
  std::int32_t version = 0;
  std::int32_t id = 0;
  bool is_deleted = false;  // softly

  friend bool operator==(const SchemaVersion&, const SchemaVersion&) = default;
  template <class V>
  void fields(V& v) {
    v("subject", subject);
    v("version", version);
    v("id", id);
    v("is_deleted", is_deleted);
  }
};

// An empty text is not set.
struct SchemaSettings {
  std::string level = {};
  std::string policy = {};
  std::string normalize = {};  // "true" or "false"
  std::string mode = {};

  // Fills the gaps from `global`. The level and the mode then get their defaults.
  SchemaSettings over(const SchemaSettings& global) const;
  friend bool operator==(const SchemaSettings&, const SchemaSettings&) = default;
  template <class V>
  void fields(V& v) {
    v("level", level);
    v("policy", policy);
    v("normalize", normalize);
    v("mode", mode);
  }
};

struct SubjectHead {
  std::string subject = {};  // empty: the global settings
  SchemaSettings settings = {};
  std::int32_t last_version = 0;  // that it ever had

  friend bool operator==(const SubjectHead&, const SubjectHead&) = default;
  template <class V>
  void fields(V& v) {
    v("subject", subject);
    v("settings", settings);
    v("last_version", last_version);
  }
};

// A part of a registry. It has the schemas of its versions.
struct SchemaPage {
  std::vector<SubjectHead> subjects = {};
  std::vector<SchemaVersion> versions = {};
  std::vector<StoredSchema> schemas = {};
  std::int32_t highest_id = 0;

  friend bool operator==(const SchemaPage&, const SchemaPage&) = default;
  template <class V>
  void fields(V& v) {
    v("subjects", subjects);
    v("versions", versions);
    v("schemas", schemas);
    v("highest_id", highest_id);
  }
};

struct SchemaChange {
  static constexpr std::int8_t kRegister = 1;  // never renumber
  static constexpr std::int8_t kDelete = 2;
  static constexpr std::int8_t kSet = 3;
  static constexpr std::int8_t kImport = 4;

  std::int8_t action = kRegister;
  std::string subject = {};
  std::int64_t revision = 0;     // of the subject, as the proposer has read it; not for kImport
  std::int32_t version = 0;      // kRegister: 0 is the next. kDelete: 0 is all
  bool is_forced = false;        // kDelete: permanently. kSet: the mode IMPORT although there are versions
  StoredSchema schema = {};      // kRegister. It has an id only in the mode IMPORT
  SchemaSettings settings = {};  // kSet
  SchemaPage page = {};          // kImport
  Uuid mirror = {};              // kImport, if a mirror copies the page

  friend bool operator==(const SchemaChange&, const SchemaChange&) = default;
  template <class V>
  void fields(V& v) {
    v("action", action);
    v("subject", subject);
    v("revision", revision);
    v("version", version);
    v("is_forced", is_forced);
    v("schema", schema);
    v("settings", settings);
    v("page", page);
    v("mirror", mirror);
  }
};

// The topic whose rights a subject takes: T for T-key and T-value, and else the subject's own name.
std::string_view topic_of_subject(std::string_view subject);

}  // namespace kontiki
