// The record that a redrive makes of a dead letter, and the batch for a large one. Pure.
#pragma once

#include "metadata/topic_configs.h"
#include "model/record_headers.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki::broker {

// The letter's content as a new job of `target`: it has neither the letter's headers, nor those by which `target` would
// delay it or let it expire once more.
NewRecord job_again(const RecordBatchView::Record& content, const metadata::QueueSettings& target,
                    std::int64_t now_ms);
// Adds the number of this redrive, and the only group that may get the job, unless `group` is empty.
void mark_as_redriven(NewRecord& job, const RecordBatchView::Record& content, std::string_view group);

// The codec with which a batch of this job alone has at most `bytes_max`, since its producer may have compressed it.
// Codec::kNone if it fits as it is. None if it does not fit.
std::optional<Codec> codec_that_fits(const NewRecord& job, std::size_t bytes_max);

}  // namespace kontiki::broker
