// Kontiki's requests for the schema registry: ReadSchemas (API key 32056) and ChangeSchemas (32057). Any broker takes them.
// See docs/design/gateway.md.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"
#include "model/schema_page.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct ReadSchemasRequest {
  static constexpr std::int8_t kSubjects =
      0;  // all that begin with `subject`, as far as the user may see them
  static constexpr std::int8_t kSubject = 1;    // the empty name has only the global settings
  static constexpr std::int8_t kVersion = 2;    // also a deleted one, by its number
  static constexpr std::int8_t kSchema = 3;     // by `guid`, or by `id` if that is zero
  static constexpr std::int8_t kUses = 4;       // the versions of such a schema
  static constexpr std::int8_t kReferrers = 5;  // the versions that refer to a version
  static constexpr std::int8_t kRevision = 6;   // only the revision and the highest id

  std::int8_t of = kSubjects;
  std::string subject = {};
  std::int32_t version = 0;
  std::int32_t id = 0;
  Uuid guid = {};
  bool with_schemas = true;
  bool is_current = false;        // the broker first catches up with the metadata, which takes a majority
  std::string from_subject = {};  // these two are the `next_` fields of the page before
  std::int32_t from_version = 0;

  friend bool operator==(const ReadSchemasRequest&, const ReadSchemasRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("of", of);
    v("subject", subject);
    v("version", version);
    v("id", id);
    v("guid", guid);
    v("with_schemas", with_schemas);
    v("is_current", is_current);
    v("from_subject", from_subject);
    v("from_version", from_version);
  }
};

struct ReadSchemasResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  SchemaPage page = {};           // empty if nothing is found; its versions are by subject and number
  std::int64_t revision = 0;      // of the subject for kSubject, and else of the registry
  std::string next_subject = {};  // empty: this is the last page
  std::int32_t next_version = 0;

  friend bool operator==(const ReadSchemasResponse&, const ReadSchemasResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("page", page);
    v("revision", revision);
    v("next_subject", next_subject);
    v("next_version", next_version);
  }
};

struct ChangeSchemasRequest {
  SchemaChange change = {};

  friend bool operator==(const ChangeSchemasRequest&, const ChangeSchemasRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("change", change);
  }
};

struct ChangeSchemasResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message = {};
  std::int32_t fault = 0;  // a SchemaFault, with POLICY_VIOLATION
  SchemaVersion registered = {};

  friend bool operator==(const ChangeSchemasResponse&, const ChangeSchemasResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("fault", fault);
    v("registered", registered);
  }
};

}  // namespace kontiki::kafka
