// SchemaSet: a registry or a part of one, in a client's memory. A value, and as large as the registry at most.
#pragma once

#include "kafka_client/imports.h"
#include "model/schema_page.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

// The Problem's code is the fault's number.
unexpected<Problem> refuse_schema(SchemaFault fault, std::string message);
Outcome<> schema_outcome(const Result<void, SchemaRefusal>& verdict);
bool has_fault(const Problem& problem, SchemaFault fault);

// Without an id.
Outcome<StoredSchema> packed_schema(std::string_view type, std::string_view text,
                                    std::vector<SchemaReference> references);
Outcome<std::string> schema_text(const StoredSchema& stored);

struct SchemaSet {
  using Place = std::pair<std::string, std::int32_t>;  // a subject and a version

  std::map<std::string, SubjectHead> subjects = {};  // the empty name has the global settings
  std::map<Place, SchemaVersion> versions = {};
  std::map<std::int32_t, StoredSchema> schemas = {};
  std::int32_t highest_id = 0;
  std::int64_t revision = 0;  // at the first page

  void add(SchemaPage page);
  std::vector<SchemaPage> pages() const;  // one at least
  std::vector<SchemaVersion> listed(bool with_deleted) const;
  SchemaSettings own_settings(const std::string& subject) const;
  SchemaSettings settings_for(const std::string& subject) const {
    return own_settings(subject).over(own_settings(""));
  }
  bool is_blank() const;  // nobody has ever used the registry
  // Drops the subjects T-key and T-value of other topics, except for versions to which the rest refers. Any other subject
  // stays, since records of any topic may use it.
  void keep_only(const std::set<std::string>& topics);
};

enum class SchemaImport : std::uint8_t {
  kOfRegistry,  // its settings take the place of the cluster's
  kOfBackup,  // the cluster keeps its own settings and live versions, and skips the ids that were given after the backup
  kOfMirror,  // as kOfRegistry, and a version that the source has deleted permanently is deleted softly
};
// The part of `wanted` that `own` lacks. It fails if an id or a version names different schemas in the two.
// A mirror may replace a version that its source has lost. `further` lengthens the skips of a backup.
Outcome<SchemaSet> missing_schemas(const SchemaSet& wanted, const SchemaSet& own, SchemaImport kind,
                                   std::int32_t further = 0);

}  // namespace kontiki::kafka_client
