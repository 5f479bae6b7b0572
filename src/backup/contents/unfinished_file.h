// The file of a backup that says which records the share groups have not finished (docs/format/backup.md). Each line is
// one page, so neither command holds more than a page.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "backup/files/backup_reader.h"
#include "backup/files/backup_writer.h"
#include "backup/files/shared.h"
#include "kafka/messages/set_unfinished.h"

#include <functional>
#include <set>
#include <string>

namespace kontiki::backup {

using UnfinishedPage = kafka::SetUnfinishedRequest;

// Visits the cluster's pages that cover the range. Returns whether an older release has set jobs aside.
Outcome<bool> for_each_unfinished_page(Session& session, const std::string& group, const TopicPartition& at,
                                       OffsetRange range,
                                       const std::function<Outcome<void>(const UnfinishedPage&)>& visit);

// Saves the pages of the manifest's share groups, and enters their tally. Requires Kontiki. Returns the topics in
// which an older release has set jobs aside.
Outcome<std::set<std::string>> save_unfinished(Session& session, BackupWriter& writer, Manifest& manifest);

// Visits the pages of the manifest's groups and topics. kDamaged if the file is not what the manifest describes.
Outcome<void> read_unfinished(const BackupReader& reader, const Manifest& manifest,
                              const std::function<Outcome<void>(const UnfinishedPage&)>& visit);

// The page with the offsets of the restored partition.
UnfinishedPage translated(UnfinishedPage page, const RestoredOffsets& offsets);

}  // namespace kontiki::backup
