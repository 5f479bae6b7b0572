// MovedBatch: makes the batch of a MovePlan from the source's log: copies of delayed records, dead letters, or results. Its
// owner reads the log where next() says. Pure; owned by a RecordMover.
#pragma once

#include "broker/queue/steps/letter_steps.h"
#include "model/record_headers.h"
#include "partition/move_commands.h"
#include "partition/tries/histories.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

// A client may have copied such a header from another record. So no move passes it on.
bool counts_only_when_moved(std::string_view header);

// The copy of a delayed record for its target.
struct DueCopy {
  NewRecord record;
  Codec codec = Codec::kNone;  // of the batch that has the original
};
NewRecord due_copy(const RecordBatchView::Record& original, std::int64_t due_ms);

Offset offset_behind(const RecordBatchView& batch);
// Calls `visit` for the record at `first`, and then for the record at each offset that `visit` returns. It may also
// get records in between. The value is how many bytes were looked at.
std::size_t visit_chosen(const RecordBatchView& batch, Offset first,
                         const std::function<Offset(Offset, const RecordBatchView::Record&)>& visit);

class MovedBatch {
 public:
  // Dead letters get the timestamp `now_ms`. The batch ends before the record that would make it larger than
  // `bytes_max`, though not before its first. `has_arrivals`: the source may hold dead letters itself.
  // The letters of a queue's own group get their tries from `histories`, and their `steps`. Both are read only here.
  MovedBatch(const partition::MovePlan& plan, TopicPartition source, TopicId source_id, std::int64_t now_ms,
             std::size_t bytes_max, bool has_arrivals, const partition::Histories* histories = nullptr,
             const LetterSteps* steps = nullptr);

  std::optional<Offset> next() const;  // to be read; none: the batch is complete
  bool wants(const RecordBatchView& batch) const { return next() && *next() < offset_behind(batch); }
  void take(DueCopy copy);  // of the record at next()
  // The log has this batch, and no record between next() and it. The value is how many bytes were looked at.
  std::size_t take(const RecordBatchView& batch);
  // The log has no record between next() and `end`. A dead letter then only points to its record.
  void skip_to(Offset end);

  // Of a complete batch.
  // The copies that are due get their due time as their timestamp, so that a queue does not set them aside again.
  void date_due_copies();
  std::vector<std::string> keys() const;
  // Keeps the records without a key, and those whose key has the partition of the first key. The value is that
  // partition; none if no record has a key.
  std::optional<std::int32_t> keep_one_partition(const std::function<std::int32_t(Bytes)>& partition_of_key);
  bool has(Offset offset) const;
  std::vector<share::Part> letters() const;  // that it has
  std::int64_t looped() const;  // of those, how many get no letter, because their chain is too long
  std::optional<Slice> build(ProducerStamp stamp) &&;  // none: all its records are deleted

 private:
  struct Item {
    Offset offset;
    std::int64_t due_ms = 0;
    std::int16_t deliveries = 0;
    share::Cause cause = share::Cause::kNone;
    std::string reason = {};
    JobHistory history = {};
    LetterSteps::OfJob steps = {};
    std::optional<NewRecord> record = {};
  };
  void fill(const RecordBatchView::Record* original);  // the next item; null: its record is gone
  void count_filled();
  NewRecord result_record(const Item& item, const RecordBatchView::Record* job) const;
  std::optional<NewRecord> dead_letter(const Item& item, const RecordBatchView::Record* original) const;

  const TopicPartition source_;
  const TopicId source_id_;    // zero: this broker's metadata does not have the topic
  const std::string replica_;  // empty: the records are delayed ones
  const std::int64_t now_ms_;
  const std::size_t bytes_max_;
  const bool copies_records_;
  bool is_in_moved_batch_ = false;  // the records that are being read
  std::vector<Item> items_;         // by offset
  std::size_t filled_ = 0;
  std::size_t bytes_ = RecordBatchView::kHeaderBytes;
  Codec codec_ = Codec::kNone;  // of the last compressed batch that was read
};

// A dead letter has this reason if its worker gave none.
std::string_view cause_text(share::Cause cause);

}  // namespace kontiki::broker
