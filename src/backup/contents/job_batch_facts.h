// How the members and followers of batches get into a backup, and into a restored queue. Pure. See docs/design/backup.md.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "kafka/messages/job_facts.h"
#include "model/job_batch_headers.h"

#include <cstdint>
#include <vector>

namespace kontiki::backup {

// They are empty for the dead letter of another topic, which only keeps the headers for its redrive. They point into the record.
JobBatchFields batch_fields_in(const RecordView& job);

// Such a page needs format 8.
bool has_returned_members(const kafka::FactPage& page);

// The backup has the records below `end`. A job counts as replaced only if the backup has its replacement.
// The page then says that by 0 or 1, which holds at any restored offsets.
void settle_replacements(kafka::FactPage& page, std::int64_t end);

// The pages for the restored partition. A job without a saved record keeps its offset, which lies in a gap.
// Requires a page of members or followers, and RestoredOffsets::avoid_old_offsets().
std::vector<kafka::SetFactsRequest> restored_batch_pages(const kafka::SetFactsRequest& saved,
                                                         const RestoredOffsets& offsets);

// Whether the page has a member without a saved record, behind a job with one. That job would overtake it if it moved.
bool has_member_behind_a_record(const kafka::SetFactsRequest& saved, const RestoredOffsets& offsets);

// Whether the backup may have an accepted member of this queue, and lack a member that it has added.
bool may_lack_members(const Manifest& manifest, const std::string& queue);

}  // namespace kontiki::backup
