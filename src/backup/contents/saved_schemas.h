// The schemas in a backup: the file schemas.jsonl (docs/format/backup.md). `topics` are those of --topic; none means all.
#pragma once

#include "backup/files/backup_reader.h"
#include "backup/files/backup_writer.h"
#include "backup/files/shared.h"
#include "kafka_client/schemas/schema_set.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::backup {

// The ids and GUIDs of schemas that records name. Any bytes can look like one, so it keeps only their hashes, in 1 MiB.
class SchemaMarks {
 public:
  void add(const RecordView& record);
  bool may_name(const StoredSchema& schema) const;

 private:
  static constexpr std::size_t kBits = 8u << 20;
  static std::size_t bit_of(std::string_view mark) { return std::hash<std::string_view>()(mark) % kBits; }

  std::vector<bool> bits_ = std::vector<bool>(kBits);
};

// Runs after the records are saved, so that it has the schemas of them all. `earlier` is the registry from before them. The
// result is the number of schemas.
Outcome<std::size_t> save_schemas(Session& session, BackupWriter& writer,
                                  const std::vector<std::string>& topics, const SchemaMarks& marks,
                                  const std::optional<kafka_client::SchemaSet>& earlier, Manifest& manifest);
// Changes nothing if the file is damaged, or if an id names another schema in the cluster. It may be repeated.
Outcome<std::size_t> restore_schemas(Session& session, const BackupReader& reader,
                                     const std::vector<std::string>& topics, const SchemaMarks& marks,
                                     const RecordTally& tally, bool only_checks);

}  // namespace kontiki::backup
