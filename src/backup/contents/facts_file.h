// The two files of a backup with the facts about single jobs (docs/format/backup.md). Each line is one page.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "backup/files/backup_reader.h"
#include "backup/files/backup_writer.h"
#include "backup/files/shared.h"
#include "kafka/messages/job_facts.h"

#include <functional>
#include <string>
#include <vector>

namespace kontiki::backup {

// Visits the cluster's pages of these kinds, for the offsets below `end`.
Outcome<void> for_each_fact_page(
    Session& session, const TopicPartition& at, std::int64_t end, const std::vector<std::string>& kinds,
    const std::function<Outcome<void>(const TopicPartition&, const kafka::FactPage&)>& visit);

// Gives the page to the cluster, unless its range is empty.
Outcome<void> set_facts(Session& session, const kafka::SetFactsRequest& request);

// Both save pages of the manifest's queues, enter their tally, and mark the queues with steps or batches. Kafka has none.
// This one runs before the unfinished jobs are listed, and saves the steps and the open calls.
Outcome<void> save_steps(Session& session, BackupWriter& writer, Manifest& manifest);
// This one runs after the records are saved, and saves all other kinds.
Outcome<void> save_facts(Session& session, BackupWriter& writer, Manifest& manifest);

// Both visit the pages of the manifest's topics. kDamaged if the file is not what the manifest describes.
// A queue with a new name has no open calls and no children, so that it touches no pipeline that runs.
Outcome<void> read_steps(const BackupReader& reader, const Manifest& manifest,
                         const std::function<Outcome<void>(const kafka::SetFactsRequest&)>& visit);
Outcome<void> read_facts(const BackupReader& reader, const Manifest& manifest,
                         const std::function<Outcome<void>(const kafka::SetFactsRequest&)>& visit);

// An id may outlast its job's record. Such ids keep their offsets, as the results of their jobs do. These are the pages for the
// gap before the restored records, and for the gap behind them. Requires RestoredOffsets::avoid_old_offsets().
std::vector<kafka::SetFactsRequest> ids_in_gaps(const kafka::SetFactsRequest& saved,
                                                const RestoredOffsets& offsets);

// The page with the offsets of the restored partition, and without the jobs that it lacks.
kafka::SetFactsRequest translated(kafka::SetFactsRequest saved, const RestoredOffsets& offsets);

}  // namespace kontiki::backup
