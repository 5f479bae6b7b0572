// HeldCleaner: carries out one HeldStep at a time. It reads held segments through the filter, and either measures what
// is left or copies it into a new file that takes their place. It works in pieces of 128 KiB with pauses between them,
// and never waits for the device. Owned by the Store.
#pragma once

#include "storage/held/held_plan.h"
#include "storage/held/held_tally.h"
#include "storage/held/held_types.h"
#include "storage/log.h"
#include "storage/rewrite/paced_scan.h"
#include "storage/rewrite/segment_writer.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::storage {

class HeldCleaner {
 public:
  struct Hooks {
    std::function<std::unique_ptr<SegmentWriter>(LogId)> new_writer;
    std::function<void(Log&, Index first, Index last, const Segment* made)> replace;
    std::function<bool()> is_nearly_full;
  };
  HeldCleaner(const RewriteParts& parts, Hooks hooks) : parts_(parts), hooks_(std::move(hooks)) {}

  bool active() const { return run_ != nullptr; }
  bool works_on(LogId log_id) const { return active() && run_->log_id == log_id; }
  // Steps that only erase overdue records read 8 MiB a second on average.
  bool rests_from_erasing() const { return parts_.clock.monotonic_us() < erases_from_us_; }

  struct Expiry {
    // The segments below this offset have expired whole. The next one may begin with expired records.
    Offset below{0};
    Retention retention = {};
    std::int64_t wall_ms = 0;
  };
  // `done` runs later, unless the log goes or begins anew. After an error the segments stay, and pause for a while.
  void start(Log& log, const HeldStep& step, const Expiry& expiry, std::shared_ptr<const RecordFilter> filter,
             HeldDone done);
  void stop() { run_.reset(); }

 private:
  struct Source {
    HeldFile file;
    EntrySpan span;
    std::uint64_t needed = 0;  // at the beginning
    // The first records have expired, but not all.
    bool is_cut = false;

    // The count of these records rises if a group needs one that the copy may lack.
    EntrySpan watched() const {
      return {span.first, span.last, span.from, span.to, span.has_expired || is_cut};
    }
  };
  struct Run {
    LogId log_id;
    std::uint64_t epoch = 0;
    std::shared_ptr<const RecordFilter> filter;
    HeldDone done;
    PacedScan scan;
    Expiry expiry = {};
    std::vector<Source> sources = {};
    EntrySpan span = {};                            // of all sources
    std::uint64_t needed = 0;                       // in it, at the beginning
    std::uint64_t copy_bytes = 0;                   // at most
    std::unique_ptr<SegmentWriter> copy = nullptr;  // null: the run only measures
    std::size_t source = 0;                         // that is being read
    HeldTally tally = {};
    bool erases = false;
    bool may_have_aborts = false;
    bool has_expired_records = false;
    // These two tell how far the source that is cut has been read.
    bool has_seen_dated = false;
    bool has_seen_live = false;
    // Its expired records end at this offset. The newest of them has this time.
    Offset expired_to{0};
    std::int64_t expired_newest_ms = -1;
    // It is set if all sources are compacted.
    std::optional<std::int64_t> clean_since_ms = {};
  };

  // Null if the run has ended, because its log or one of its sources is gone.
  Log* log_or_end();
  void step();
  void rest();
  Result<void, Error> read_some(Run& run, const Log& log, const Segment& segment);
  static bool has_expired(Run& run, const EntryHeader& header);
  void finish(Run& run, Log& log);
  void put_in_place();
  HeldMeasure measure_of(const Run& run, std::uint64_t file_bytes) const;
  HeldDone then(void (HeldCleaner::*next)());
  void end(Result<void, Error> result);

  const RewriteParts& parts_;
  Hooks hooks_;
  std::unique_ptr<Run> run_;
  std::int64_t erases_from_us_ = 0;
};

}  // namespace kontiki::storage
