#include "broker/queue/moves/moved_batch.h"

#include "base/limits.h"
#include "broker/queue/moves/delivery_id.h"
#include "kafka/compression.h"
#include "kafka/dead_letter.h"
#include "kafka/first_place.h"
#include "kafka/job_headers.h"
#include "kafka/job_result.h"
#include "model/chosen_records.h"
#include "model/job_batch_headers.h"
#include "partition/moves.h"
#include "partition/record_times.h"
#include "share/worker_output.h"
#include "share/worker_result.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kRecordFrameBytes = 24;    // length, attributes, deltas and count of headers, at most
constexpr std::int64_t kLettersInAChainMax = 8;  // a letter of a letter, and so on

std::optional<std::string> key_in(const NewRecord& moved) {
  std::optional<std::string> key;
  const Slice alone = batch_from({&moved, 1});
  RecordBatchView::parse(alone.bytes())->for_each([&](const RecordBatchView::Record& record) {
    if (record.key) key.emplace(as_text(*record.key));
    return true;
  });
  return key;
}

// The job may have died for another reason, before any worker has missed its steps.
std::string reason_with_loss(std::string_view reason, std::int32_t lost) {
  if (lost == 0) return std::string(reason);
  std::string told = kReasonOfLostSteps;
  if (!reason.empty() && reason != told) told.append("; ").append(reason);
  return told;
}

}  // namespace

bool counts_only_when_moved(std::string_view header) {
  return header == kafka::kRedriveGroupHeader || header == kRedriveStepsHeader;
}

std::string_view cause_text(share::Cause cause) {
  if (cause == share::Cause::kRejected) return "rejected";
  return cause == share::Cause::kExpired ? "expired" : "delivery limit reached";
}

// The copy has an absolute time only: consumers pass headers on, and a relative one would delay again.
NewRecord due_copy(const RecordBatchView::Record& original, std::int64_t due_ms) {
  NewRecord copy(original.timestamp, original.key, original.value);
  const bool is_relative = partition::RecordTimes::of(original).delivery_delay_ms.has_value();
  for_each_header(original, [&](const RecordHeader& header) {
    const bool is_time = header.name == kDeliveryTimeHeader || header.name == kDeliveryDelayHeader;
    if (counts_only_when_moved(header.name)) return;
    if (!is_relative || !is_time) copy.add(header);
  });
  if (is_relative) copy.add({kDeliveryTimeHeader, as_bytes(std::to_string(due_ms))});
  return copy;
}

Offset offset_behind(const RecordBatchView& batch) {
  return batch.base_offset() + std::int64_t{batch.last_offset_delta()} + 1;
}

std::size_t visit_chosen(const RecordBatchView& batch, Offset first,
                         const std::function<Offset(Offset, const RecordBatchView::Record&)>& visit) {
  // Returns the offset delta of the next record that is wanted.
  const auto visit_one = [&](RecordBatchView::Record record) {
    if (batch.is_log_append_time()) record.timestamp = batch.max_timestamp();
    return visit(batch.base_offset() + record.offset_delta, record) - batch.base_offset();
  };
  constexpr std::size_t kBytesMax = limits::kRequestBytesMax;
  if (has_plain_places(batch))
    return for_chosen(batch, first - batch.base_offset(), visit_one) ? batch.records().size() : kBytesMax;
  const auto wants_more = [&](const RecordBatchView::Record& record) {
    return visit_one(record) <= batch.last_offset_delta();
  };
  return kafka::unpack_each(batch, kBytesMax, wants_more).value_or(kBytesMax);
}

MovedBatch::MovedBatch(const partition::MovePlan& plan, TopicPartition source, TopicId source_id,
                       std::int64_t now_ms, std::size_t bytes_max, bool has_arrivals,
                       const partition::Histories* histories, const LetterSteps* steps)
    : source_(std::move(source)),
      source_id_(source_id),
      replica_(plan.group),
      now_ms_(now_ms),
      bytes_max_(bytes_max),
      copies_records_(plan.copies_records) {
  for (const partition::WaitingRecord& one : plan.due)
    items_.push_back({.offset = one.offset, .due_ms = one.due_ms});
  std::ranges::sort(items_, {}, &Item::offset);
  for (const share::Part& part : plan.letters)
    for (Offset at = part.first; at <= part.last; ++at)
      items_.push_back(
          {.offset = at, .deliveries = part.deliveries, .cause = part.cause, .reason = part.reason});
  if (histories != nullptr && plan.group == source_.topic && !plan.has_results())
    for (Item& item : items_) item.history = histories->of(item.offset);
  for (Item& item : items_)
    if (const auto* of_job = steps == nullptr ? nullptr : steps->find(item.offset)) item.steps = *of_job;
  if (!plan.is_delay() && !plan.copies_records && !has_arrivals) skip_to(plan.last_offset() + 1);
}

std::optional<Offset> MovedBatch::next() const {
  return filled_ < items_.size() ? std::optional(items_[filled_].offset) : std::nullopt;
}

void MovedBatch::take(DueCopy copy) {
  if (copy.codec != Codec::kNone) codec_ = copy.codec;
  items_[filled_].record = std::move(copy.record);
  count_filled();
}

std::size_t MovedBatch::take(const RecordBatchView& batch) {
  const Offset end = offset_behind(batch);
  skip_to(batch.base_offset());
  if (!wants(batch)) return batch.size();
  if (batch.codec() != Codec::kNone) codec_ = batch.codec();
  is_in_moved_batch_ = partition::move_number(batch).has_value();
  const std::size_t bytes =
      visit_chosen(batch, *next(), [&](Offset offset, const RecordBatchView::Record& record) {
        skip_to(offset);
        if (next() == offset) fill(&record);
        return next().value_or(end);
      });
  // Only a dead letter can name a record that cannot be unpacked: a delayed one was read when it was scheduled.
  skip_to(end);
  return bytes;
}

void MovedBatch::skip_to(Offset end) {
  while (next().value_or(end) < end) fill(nullptr);
}

void MovedBatch::fill(const RecordBatchView::Record* original) {
  Item& item = items_[filled_];
  if (item.cause == share::Cause::kAccepted)
    item.record = result_record(item, original);
  else if (!replica_.empty())
    item.record = dead_letter(item, original);
  else if (original != nullptr)
    item.record = due_copy(*original, item.due_ms);
  count_filled();
}

void MovedBatch::count_filled() {
  const Item& item = items_[filled_];
  if (item.record) bytes_ += item.record->size() + kRecordFrameBytes;
  if (bytes_ > bytes_max_ && filled_ > 0)
    items_.resize(filled_);
  else
    ++filled_;
}

NewRecord MovedBatch::result_record(const Item& item, const RecordBatchView::Record* job) const {
  const auto bytes_of = [](std::string_view text) { return as_bytes(text); };
  const share::WorkerResult result = share::result_in(item.reason);
  const auto id = job == nullptr ? std::nullopt : delivery_id(*job);
  NewRecord record(result.accepted_ms, id.transform(bytes_of), result.value().transform(bytes_of));
  const kafka::ResultJob origin{source_id_, source_.partition, item.offset.value,
                                job == nullptr ? -1 : job->timestamp, item.deliveries};
  record.add({kafka::kResultJobHeader, as_bytes(origin.text())});
  if (const auto first = job == nullptr ? std::nullopt : kafka::last_header(*job, kafka::kFirstPlaceHeader))
    record.add(*first);
  const auto unique = id ? kafka::last_header(*job, kafka::kUniqueIdHeader) : std::nullopt;
  if (unique && as_text(unique->value.value_or(Bytes())) == *id && JobBatchFields::of(*job).batch)
    record.add({kafka::kResultUniqueHeader, std::nullopt});
  if (!result.error().empty()) record.add({kafka::kResultErrorHeader, as_bytes(result.error())});
  return record;
}

std::optional<NewRecord> MovedBatch::dead_letter(const Item& item,
                                                 const RecordBatchView::Record* original) const {
  // Clients pass headers on, so only a moved batch tells that the record is a letter.
  const bool is_letter =
      original != nullptr && is_in_moved_batch_ && kafka::last_header(*original, kafka::kLetterOffsetHeader);
  const std::int64_t hops = is_letter ? kafka::count_in_header(*original, kafka::kLetterHopsHeader) + 1 : 0;
  if (hops >= kLettersInAChainMax) return std::nullopt;
  if (!copies_records_) original = nullptr;
  NewRecord letter = original == nullptr ? NewRecord(now_ms_, std::nullopt, std::nullopt)
                                         : NewRecord(now_ms_, original->key, original->value);
  if (original != nullptr)
    for_each_header(*original, [&](const RecordHeader& header) {
      if (!header.name.starts_with(kafka::kShareLetterPrefix)) {
        if (!counts_only_when_moved(header.name)) letter.add(header);
      } else if (header.name == kLetterStepsHeader && !is_letter) {
        // A client has copied the steps of another job.
      } else if (const auto earlier = kafka::as_earlier_header(header.name)) {
        letter.add({*earlier, header.value});
      }
    });
  const auto add = [&](const char* name, std::string_view value) {
    letter.add({std::string(kafka::kShareLetterPrefix) + name, as_bytes(value)});
  };
  add("topic", source_.topic);
  add("partition", std::to_string(source_.partition));
  add("offset", std::to_string(item.offset.value));
  add("group", replica_);
  add("delivery.count", std::to_string(item.deliveries));
  add("message", cause_text(item.cause));
  if (hops > 0) letter.add({kafka::kLetterHopsHeader, as_bytes(std::to_string(hops))});
  const auto [reason, output] = share::split_reason(item.reason);
  const std::string told = reason_with_loss(reason, item.steps.lost);
  if (!told.empty()) letter.add({kafka::kLetterReasonHeader, as_bytes(told)});
  if (!item.steps.steps.empty()) letter.add({kLetterStepsHeader, item.steps.steps.bytes()});
  if (!output.empty()) letter.add({kafka::kLetterOutputHeader, as_bytes(output)});
  if (item.history != JobHistory()) letter.add({kLetterHistoryHeader, as_bytes(history_text(item.history))});
  if (original != nullptr && replica_ == source_.topic)
    letter.add({kafka::kLetterAddedHeader, as_bytes(std::to_string(original->timestamp))});
  if (!source_id_.is_zero()) letter.add({kafka::kLetterTopicIdHeader, as_bytes(source_id_.text())});
  return letter;
}

void MovedBatch::date_due_copies() {
  for (Item& item : items_)
    if (item.record && replica_.empty() && item.due_ms <= now_ms_) item.record->set_timestamp_ms(item.due_ms);
}

std::vector<std::string> MovedBatch::keys() const {
  std::vector<std::string> all;
  for (const Item& item : items_)
    if (auto key = item.record.and_then(key_in)) all.push_back(std::move(*key));
  return all;
}

std::optional<std::int32_t> MovedBatch::keep_one_partition(
    const std::function<std::int32_t(Bytes)>& partition_of_key) {
  std::optional<std::int32_t> chosen;
  std::erase_if(items_, [&](const Item& item) {
    if (!item.record) return false;
    const auto partition = key_in(*item.record).transform([&](const std::string& key) {
      return partition_of_key(as_bytes(key));
    });
    if (!chosen) chosen = partition;
    return partition && partition != chosen;
  });
  filled_ = items_.size();
  return chosen;
}

bool MovedBatch::has(Offset offset) const {
  return std::ranges::binary_search(items_, offset, {}, &Item::offset);
}

std::vector<share::Part> MovedBatch::letters() const {
  std::vector<share::Part> parts;
  for (const Item& item : items_)
    share::append(parts, {item.offset, item.offset, share::State::kArchiving, item.deliveries, item.cause, 0,
                          item.reason});
  return parts;
}

std::int64_t MovedBatch::looped() const {
  return replica_.empty() ? 0 : std::ranges::count_if(items_, [](const Item& item) { return !item.record; });
}

std::optional<Slice> MovedBatch::build(ProducerStamp stamp) && {
  std::ranges::sort(items_, {}, [](const Item& item) { return std::pair(item.due_ms, item.offset); });
  std::vector<NewRecord> records;
  for (Item& item : items_)
    if (item.record) records.push_back(std::move(*item.record));
  if (records.empty()) return std::nullopt;
  return kafka::compressed(batch_from(records, stamp), codec_);
}

}  // namespace kontiki::broker
