#include "gateway/messages/taken.h"

#include "gateway/calls/call.h"
#include "model/record_batch.h"
#include "records/json_record.h"
#include "remote/reader.h"

#include <utility>

namespace kontiki::gateway {

Taken::Taken(std::string topic, std::string member, const kafka::ShareFetchResponse& response)
    : topic_(std::move(topic)), member_(std::move(member)), lock_ms_(response.acquisition_lock_timeout_ms) {
  for (const auto& answered : response.responses)
    for (const auto& one : answered.partitions) {
      Part part{one.partition_index, one.records ? one.records->whole() : Slice(), {}};
      for (const auto& range : one.acquired_records)
        for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset)
          part.open[offset] = range.delivery_count;
      is_compressed_ = is_compressed_ || records::has_compressed(part.batches);
      if (!part.open.empty()) parts_.push_back(std::move(part));
    }
}

void Taken::close_through(Part& part, std::int64_t last, Receipts& into) const {
  for (auto at = part.open.begin(); at != part.open.end() && at->first <= last; at = part.open.erase(at))
    into[part.partition].push_back({member_, part.partition, at->first});
}

void Taken::append_next(std::string& text, std::size_t memory_bytes) {
  Part& part = parts_.front();
  const auto batch = RecordBatchView::parse(part.batches.bytes());
  const std::int64_t last = batch ? batch->base_offset().value + batch->last_offset_delta() : INT64_MAX;
  const records::Selection selection{
      .wanted = [&](std::int64_t offset) { return offset <= last && part.open.contains(offset); },
      .memory_bytes = memory_bytes};
  Result<records::FetchedRecords, records::Unreadable> fetched =
      unexpected(records::Unreadable{part.open.begin()->first, last});
  if (batch) fetched = records::unpack(topic_, part.partition, part.batches.sub(0, batch->size()), selection);
  if (fetched) {
    for (const records::RecordView& record : fetched->records) {
      const auto locked = part.open.extract(record.offset);
      if (locked.empty()) continue;  // a producer has written the offset twice
      json::object message = records::to_json(record);
      message["delivery_count"] = locked.mapped();
      message["receipt"] = Receipt{member_, record.partition, record.offset}.text();
      text.append(count_++ == 0 ? "" : ",").append(json_text(json::value(std::move(message))));
    }
    close_through(part, fetched->next_offset - 1, gaps_);
  } else {
    if (!problem_) problem_ = problem_of(fetched.error(), {topic_, part.partition});
    close_through(part, fetched.error().first_offset - 1, gaps_);
    close_through(part, fetched.error().last_offset, unreadable_);
  }
  if (part.open.empty()) return parts_.pop_front();
  if (part.open.begin()->first > last) part.batches = part.batches.sub(batch->size());
}

}  // namespace kontiki::gateway
