// ReadAhead: copies of the delayed records that are due next. The records of one batch can have any due times, so
// each move would read and unpack nearly all batches again. When a move reads a batch, this also copies the
// batch's records for the following moves. It reads nothing itself, and a move reads from the log whatever is
// missing here. Owned by a RecordMover.
#pragma once

#include "broker/queue/moves/moved_batch.h"
#include "broker/queue/moves/read_ahead_budget.h"
#include "partition/waiting_records.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace kontiki::broker {

class ReadAhead {
 public:
  explicit ReadAhead(ReadAheadBudget& budget) : budget_(budget) {}
  ~ReadAhead() { drop(); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  // A move of `due` begins. Chooses the records to copy anew, if the reads since the last choice justify the work.
  void prepare(std::span<const partition::WaitingRecord> due, const partition::WaitingRecords& waiting,
               std::int64_t now_ms);
  // Gives the memory back once none of the chosen records waits. Not during a move.
  void drop_if_used_up(const partition::WaitingRecords& waiting);

  // Copies the chosen records of the batch. The value is how many bytes were looked at.
  std::size_t copy_from(const RecordBatchView& batch);
  void count_read(std::size_t bytes) { read_bytes_ += bytes; }  // by a move itself
  std::optional<DueCopy> take(Offset offset);                   // once

 private:
  struct Chosen {
    Offset offset;
    std::int64_t due_ms = 0;
    std::unique_ptr<DueCopy> copy = nullptr;
    bool was_copied = false;
  };
  std::vector<Chosen>::iterator first_from(Offset offset);
  bool is_chosen(Offset offset);
  void choose(const partition::WaitingRecords& waiting, std::int64_t now_ms);
  void drop();

  ReadAheadBudget& budget_;
  std::vector<Chosen> chosen_;  // by offset
  std::optional<partition::WaitingRecord>
      last_;                       // no chosen record is due later; set while the budget counts this
  std::size_t charged_bytes_ = 0;  // to the budget, for all chosen records
  std::size_t read_bytes_ = 0;     // of batches, since the last choice
  std::size_t moved_bytes_ = 0;    // of records, likewise
};

}  // namespace kontiki::broker
