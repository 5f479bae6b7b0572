#include "broker/api/queues/redriven_job.h"

#include "broker/queue/moves/moved_batch.h"
#include "kafka/compression.h"
#include "kafka/dead_letter.h"
#include "kafka/job_headers.h"
#include "model/job_batch_headers.h"
#include "model/time_headers.h"
#include "partition/record_times.h"
#include "share/extremes.h"

#include <algorithm>
#include <string>

namespace kontiki::broker {
namespace {

// A topic with delivery.topic passes the ttl on to a topic that may obey it.
bool would_delay_or_expire(std::string_view header, const metadata::QueueSettings& target) {
  const bool passes_on = !target.delivery_topic.empty();
  if (header == kTtlHeader) return target.obeys_ttl() || passes_on;
  return (header == kDeliveryTimeHeader || header == kDeliveryDelayHeader) && (target.rules || passes_on);
}

}  // namespace

LetterHeaders headers_after_redrive(const kafka::DeadLetter& letter, std::string_view target_topic) {
  if (letter.group.empty() || (!target_topic.empty() && target_topic != letter.topic))
    return LetterHeaders::kNone;
  return letter.is_pointer ? LetterHeaders::kAll : LetterHeaders::kEarlier;
}

std::optional<std::int64_t> expiry_of(const RedrivenLetter& letter, const metadata::QueueSettings& target) {
  const RecordBatchView::Record content = only_record(letter.content);
  const auto times = partition::RecordTimes::of(content);
  // The ttl of a letter that was a letter before is that of the first job.
  const bool was_letter =
      !letter.facts.first_topic.empty() ||
      (letter.facts.is_pointer && kafka::is_letter_of_other_topic(content, letter.facts.topic));
  if (!times.ttl_ms || !target.obeys_ttl() || letter.facts.group.empty() || was_letter) return std::nullopt;
  if (letter.facts.cause == cause_text(share::Cause::kExpired)) return 0;
  // A copy without this header has the time of the job's death, which is later.
  const auto header = kafka::last_header(content, kafka::kLetterAddedHeader);
  const auto named_ms = header ? read_milliseconds(header->value.value_or(Bytes())) : std::nullopt;
  const std::int64_t added_ms =
      std::clamp<std::int64_t>(named_ms.value_or(content.timestamp), -1, kTooLargeMs);
  return partition::expires_ms(times, added_ms, times.due_ms(added_ms));
}

NewRecord job_again(const RecordBatchView::Record& content, LetterHeaders kept,
                    const metadata::QueueSettings& target, std::int64_t now_ms) {
  // With its old timestamp, retention might delete it unread.
  NewRecord job(now_ms, content.key, content.value);
  for_each_header(content, [&](const RecordHeader& header) {
    const std::string_view name = header.name;
    const bool is_of_redrive =
        name == kafka::kRedrivesHeader || counts_only_when_moved(name) || name == kReturnedHeader;
    // A batch lives in one queue.
    if (kept == LetterHeaders::kNone && target.rules && is_batch_header(name)) return;
    if (would_delay_or_expire(name, target) || is_of_redrive ||
        (kept == LetterHeaders::kNone && kafka::is_dead_letter_header(name)))
      return;
    if (kept == LetterHeaders::kAll || !name.starts_with(kafka::kShareLetterPrefix))
      job.add(header);
    else if (const auto earlier = kafka::from_earlier_header(name))
      job.add({*earlier, header.value});
  });
  return job;
}

void mark_as_redriven(NewRecord& job, const RecordBatchView::Record& content, std::string_view group) {
  const std::string count = std::to_string(kafka::count_in_header(content, kafka::kRedrivesHeader) + 1);
  job.add({kafka::kRedrivesHeader, as_bytes(count)});
  if (!group.empty()) job.add({kafka::kRedriveGroupHeader, as_bytes(group)});
}

std::optional<Slice> steps_to_continue(const RedrivenLetter& letter) {
  if (letter.facts.group.empty()) return Slice();
  const auto header = kafka::last_header(
      only_record(letter.facts.is_pointer ? letter.pointer : letter.content), kLetterStepsHeader);
  if (!header) return Slice();
  return decode_steps(header->value.value_or(Bytes())).transform(steps_after_redrive).transform(encode_steps);
}

Offset earlier_offset(const kafka::DeadLetter& letter, const metadata::Topic& queue) {
  const bool is_same_queue = !letter.topic_id || letter.topic_id == queue.id ||
                             (queue.copy && std::ranges::count(queue.copy->lineage(), *letter.topic_id) > 0);
  return is_same_queue && letter.offset >= 0 ? Offset(letter.offset) : share::kOffsetMax;
}

void mark_as_returned(NewRecord& job, const RecordBatchView::Record& content, Offset earlier) {
  const JobBatchFields fields = JobBatchFields::of(content);
  if (!fields.is_empty()) job.add({kReturnedHeader, as_bytes(fields.returned_mark(earlier))});
}

NewRecord letter_again(const RecordBatchView::Record& content,
                       const std::optional<RecordBatchView::Record>& pointer,
                       const metadata::QueueSettings& target, std::int64_t now_ms) {
  NewRecord letter(now_ms, content.key, content.value);
  for_each_header(content, [&](const RecordHeader& header) {
    if (would_delay_or_expire(header.name, target) || counts_only_when_moved(header.name)) return;
    if (!pointer || !header.name.starts_with(kafka::kShareLetterPrefix))
      letter.add(header);
    else if (const auto earlier = kafka::as_earlier_header(header.name))
      letter.add({*earlier, header.value});
  });
  if (pointer)
    for_each_header(*pointer, [&](const RecordHeader& header) {
      if (kafka::is_dead_letter_header(header.name)) letter.add(header);
    });
  return letter;
}

std::optional<Codec> codec_that_fits(const NewRecord& job, std::size_t bytes_max) {
  const Slice plain = batch_from({&job, 1});
  // Every client reads gzip.
  for (const Codec codec : {Codec::kNone, Codec::kGzip, Codec::kZstd})
    if (kafka::compressed(plain, codec).size() <= bytes_max) return codec;
  return std::nullopt;
}

}  // namespace kontiki::broker
