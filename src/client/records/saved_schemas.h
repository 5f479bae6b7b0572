// The schemas in a backup: the file schemas.jsonl (docs/format/backup.md). `topics` are those of --topic; none means all.
#pragma once

#include "client/connection/session.h"
#include "client/records/backup_folder.h"

#include <cstddef>
#include <string>
#include <vector>

namespace kontiki::client {

// Runs after the records are saved, so that it has the schemas of them all. The result is the number of schemas.
Outcome<std::size_t> save_schemas(Session& session, const std::string& folder,
                                  const std::vector<std::string>& topics, RecordTally& tally);
// Changes nothing if the file is damaged, or if an id names another schema in the cluster. It may be repeated.
Outcome<std::size_t> restore_schemas(Session& session, const std::string& folder,
                                     const std::vector<std::string>& topics, const RecordTally& tally);

}  // namespace kontiki::client
