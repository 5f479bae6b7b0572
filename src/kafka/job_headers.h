// The headers of a job that make it unique or urgent, and those that a redrive gives it. Pure.
#pragma once

#include "model/child_jobs.h"
#include "model/job_option_headers.h"
#include "model/priority.h"
#include "model/record_batch.h"
#include "model/record_headers.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka {

using kontiki::kUniqueIdHeader;
// Any queue stores one job for each value of this header within two minutes. The stored job does not have it.
inline constexpr std::string_view kAddTokenHeader = "x-opt-add-token";
// The gateway's form of it: a little-endian u32, and then the token. The number is the
// metadata::Topic::routing() that chose the partition. A queue with a higher one answers for a known token, and refuses a new one.
inline constexpr std::string_view kRoutedTokenHeader = "x-opt-add-n";
// The header of a child serves as its token.
inline bool is_token_header(std::string_view name) {
  return name == kAddTokenHeader || name == kRoutedTokenHeader || name == kCallHeader;
}
// How often the job was sent back from its dead letters, as digits.
inline constexpr std::string_view kRedrivesHeader = "__dlq.redrives";
// The only share group that gets the job.
inline constexpr std::string_view kRedriveGroupHeader = "__dlq.redrive.group";

// Of several headers with the name. The result points into the record.
std::optional<RecordHeader> last_header(const RecordBatchView::Record& record, std::string_view name);
// The digits of such a header, up to a billion; 0 for anything else.
std::int64_t count_in_header(const RecordBatchView::Record& record, std::string_view name);

// The tries that the job asks for; 0: none.
std::int64_t own_tries_of(const RecordBatchView::Record& record);

// For a queue with priorities: the job's level, and a sentence for its producer if a header names none.
Priority priority_of(const RecordBatchView::Record& record);
std::optional<std::string> mistake_in_priority(const RecordBatchView::Record& record);

// False if a redrive sent the job back to another share group. Ask this only of a moved batch
// (partition::move_number): clients pass headers on, and their batches are for all groups.
bool is_for_group(const RecordBatchView::Record& record, std::string_view group);
// A dead letter keeps the headers of its job. They mean nothing in a queue that takes the letters of another.
bool is_letter_of_other_topic(const RecordBatchView::Record& record, std::string_view topic);

}  // namespace kontiki::kafka
