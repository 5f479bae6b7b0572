// The requests of the schema registry that parse no schema. Arguments outlive the Tasks.
// A find_ function reports a miss only after the broker has caught up with the metadata.
#pragma once

#include "kafka/messages/schemas.h"
#include "kafka_client/client.h"
#include "kafka_client/schemas/schema_set.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

using SchemaQuery = kafka::ReadSchemasRequest;

struct FoundSchema {
  SchemaVersion version = {};
  StoredSchema stored = {};
  bool is_new = false;  // the subject lacked it before this registration
};

Task<SchemaSet> read_schemas(Client& client, const SchemaQuery& query);  // all pages
// All that the user may see. Blank for Kafka.
Task<SchemaSet> read_registry(Client& client, bool is_current = false);
Task<SchemaSet> find_schema(Client& client, const SchemaQuery& query);  // kSchema or kUses; it has one schema
Task<SchemaSet> find_subject(Client& client, const std::string& subject, bool with_deleted);  // without texts
// `version` may be kLatest.
Task<FoundSchema> find_version(Client& client, const std::string& subject, std::int32_t version,
                               bool with_deleted);
unexpected<Problem> unknown_subject(const std::string& subject);

Task<SchemaVersion> change_schemas(Client& client, const SchemaChange& change);
// Whether to read the subject and propose the change again.
bool is_overtaken_in_time(Client& client, const Problem& problem, std::int64_t since_us);
// `version` may be kAll or kLatest. The result has the deleted versions.
Task<std::vector<std::int32_t>> delete_versions(Client& client, const std::string& subject,
                                                std::int32_t version, bool is_permanent);
// The result has the subject's own settings from before. The empty subject has the global ones.
Task<SchemaSettings> edit_schema_settings(Client& client, const std::string& subject,
                                          const std::function<void(SchemaSettings&)>& edit,
                                          bool is_forced = false);
// Stores the result of missing_schemas(). It may be repeated.
Task<> import_schemas(Client& client, const SchemaSet& missing, const Uuid& mirror);

}  // namespace kontiki::kafka_client
