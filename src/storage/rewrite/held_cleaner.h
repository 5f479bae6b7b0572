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
  // `done` runs later, unless the log goes or begins anew. After an error the segments stay, and pause for a while.
  void start(Log& log, const HeldStep& step, Offset expired_below, std::shared_ptr<const RecordFilter> filter,
             HeldDone done);
  void stop() { run_.reset(); }

 private:
  struct Source {
    HeldFile file;
    EntrySpan span;
    std::uint64_t needed = 0;  // at the beginning
  };
  struct Run {
    LogId log_id;
    std::uint64_t epoch = 0;
    std::shared_ptr<const RecordFilter> filter;
    HeldDone done;
    PacedScan scan;
    std::vector<Source> sources = {};
    EntrySpan span = {};                            // of all sources
    std::uint64_t needed = 0;                       // in it, at the beginning
    std::uint64_t copy_bytes = 0;                   // at most
    std::unique_ptr<SegmentWriter> copy = nullptr;  // null: the run only measures
    std::size_t source = 0;                         // that is being read
    HeldTally tally = {};
    bool may_have_aborts = false;
  };

  // Null if the run has ended, because its log or one of its sources is gone.
  Log* log_or_end();
  void step();
  void rest();
  Result<void, Error> read_some(Run& run, const Log& log, const Segment& segment);
  void finish(Run& run, Log& log);
  void put_in_place();
  HeldMeasure measure_of(const Run& run, std::uint64_t file_bytes) const;
  HeldDone then(void (HeldCleaner::*next)());
  void end(Result<void, Error> result);

  const RewriteParts& parts_;
  Hooks hooks_;
  std::unique_ptr<Run> run_;
};

}  // namespace kontiki::storage
