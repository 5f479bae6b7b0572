// The record that a redrive makes of a dead letter, and the batch for a large one. Pure.
#pragma once

#include "broker/api/queues/redriven_letter.h"
#include "kafka/dead_letter.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/types.h"
#include "model/record_headers.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki::broker {

// Which headers of dead letters a job keeps. A record that returns to its place may have been a letter there, and then
// is that letter again.
enum class LetterHeaders : std::uint8_t {
  kNone,
  kEarlier,  // the content is a share group's copy: those that the record had before it was copied
  kAll,      // the content is the original itself
};
// `target_topic` is empty for the letter's own.
LetterHeaders headers_after_redrive(const kafka::DeadLetter& letter, std::string_view target_topic);

// The last moment at which the letter's job may start in `target`, in ms since 1970. None if it has no ttl there.
// Requires the letter's content.
std::optional<std::int64_t> expiry_of(const RedrivenLetter& letter, const metadata::QueueSettings& target);

// The letter's content as a new job of `target`. It lacks the headers by which `target` would delay it or begin its ttl
// once more.
NewRecord job_again(const RecordBatchView::Record& content, LetterHeaders kept,
                    const metadata::QueueSettings& target, std::int64_t now_ms);
// Adds the number of this redrive, and the only group that may get the job, unless `group` is empty.
void mark_as_redriven(NewRecord& job, const RecordBatchView::Record& content, std::string_view group);
// The encoded steps that the letter's job keeps. They are empty if it has none. None: the letter's header is damaged.
std::optional<Slice> steps_to_continue(const RedrivenLetter& letter);
// The offset that the letter's job had in this queue. It is one that no job has if the queue was made anew since.
Offset earlier_offset(const kafka::DeadLetter& letter, const metadata::Topic& queue);
// A member or a follower gets the offset that it had in its queue.
void mark_as_returned(NewRecord& job, const RecordBatchView::Record& content, Offset earlier);

// The letter as a letter of another dead-letter topic, with its origin and its error. A letter that points to its record
// becomes a copy of `content`, that record: only the batch that the letter first came in may prove its origin.
NewRecord letter_again(const RecordBatchView::Record& content,
                       const std::optional<RecordBatchView::Record>& pointer,
                       const metadata::QueueSettings& target, std::int64_t now_ms);

// The codec with which a batch of this job alone has at most `bytes_max`, since its producer may have compressed it.
// Codec::kNone if it fits as it is. None if it does not fit.
std::optional<Codec> codec_that_fits(const NewRecord& job, std::size_t bytes_max);

}  // namespace kontiki::broker
