// SegmentRepair: makes damaged segments sound. It surveys what a read, a start or the Scrubber suspects, takes sound copies of the
// damaged entries, and replaces the segment by a copy with these (docs/design/repair.md). It does not know where the
// copies come from. Owned by the Store; it works in small steps and never waits for the device.
#pragma once

#include "env/disk.h"
#include "storage/file_window.h"
#include "storage/held/held_types.h"
#include "storage/log.h"
#include "storage/repair/survey.h"
#include "storage/rewrite/paced_scan.h"
#include "storage/rewrite/segment_writer.h"
#include "storage/segments/segment_damage.h"
#include "storage/segments/segments.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::storage {

struct StoreParts;

// The damage of all segments of a log.
struct LogDamage {
  std::string why;
  std::vector<LostEntries> missing;  // without a sound copy so far
  bool lacks_room = false;           // for the copy of a segment
};

class SegmentRepair {
 public:
  explicit SegmentRepair(StoreParts& store);

  // `changed` runs in a task of its own when damage_of() or wanted() may have another result.
  void on_change(std::function<void(LogId)> changed) { changed_ = std::move(changed); }
  void suspect(Suspicion suspicion);
  // Surveys the suspected entries of the log now. Blocks.
  void survey_now(LogId log_id);
  std::optional<LogDamage> damage_of(LogId log_id) const;
  // One entry of each damaged segment.
  std::vector<std::pair<LogId, Index>> damaged_places() const;

  struct Wanted {
    LostEntries entries;  // of one gap
    Index until;          // the gaps that follow it directly end here
  };
  // The first entries from `from` on that need a sound copy. None while too many copies wait in memory.
  std::optional<Wanted> wanted(LogId log_id, Index from) const;
  // Replicas compact independently. Their versions of an entry differ, and another version can bring a deleted key back.
  // A held segment lacks the entries and records that no replica needs any more, so only another held one can take those.
  struct Origin {
    bool is_compacted = false;
    bool is_held = false;
    // See RecordFilter::keeps_start().
    bool keeps_start = false;
  };
  enum class Supplied : std::uint8_t { kTaken, kOtherEntry, kOtherVersion };
  // Takes the committed entries of another replica. The result is about the first of the piece.
  Supplied supply(LogId log_id, const HeldPiece& piece, Origin origin);
  // Takes the entries of `lost` that the write-ahead log still has, one file at a time. `done` runs later, unless the
  // SegmentRepair stops.
  void supply_from_wal(LogId log_id, std::vector<LostEntries> lost, Origin origin, env::Task done);
  // No more copies come for now. Those that have come may show where the entries behind them stand.
  void look_again(LogId log_id);
  // True if all segments of the log were read without damage in the last minutes. Otherwise that reading begins.
  bool prove(LogId log_id);

  void upkeep();  // about once a second
  void stop();
  std::uint64_t mended_count() const { return mended_count_; }
  bool is_surveying() const { return survey_ || !suspicions_.empty(); }

 private:
  using Key = std::pair<LogId, Index>;  // of a segment, by its first entry
  // A segment as long as its file stays the same.
  struct Target {
    Key key;
    std::uint64_t epoch = 0;
    std::uint64_t number = 0;
    std::uint32_t rewrites = 0;
    bool is_held = false;
    friend bool operator==(const Target&, const Target&) = default;
  };
  struct Found {
    Log* log = nullptr;
    Segment* segment = nullptr;  // null: it is gone
  };
  // The new version of a segment, or of its index alone.
  struct Rewrite {
    Rewrite(const Target& of, const Segment& original, const RewriteParts& parts);

    const Target target;
    PacedScan scan;
    std::unique_ptr<SegmentWriter> copy = nullptr;  // null: only the index is written
    Segment counted;
    Indexer indexer;          // counts the entries in `counted`, if there is no copy
    bool is_waiting = false;  // for the scan or a sync
    std::optional<std::int64_t> stuck_since_us = std::nullopt;  // it waits for a survey or for copies
  };

  Found find(LogId log_id, Index index) const;
  Found find(const Target& target) const;
  static Target target_of(const Found& found);
  SegmentDamage* damage_at(const Key& key) const;  // null if the segment is gone or sound
  // Those of the log that are damaged now.
  std::vector<std::pair<Key, const SegmentDamage*>> damaged_segments(LogId log_id) const;
  void note_change(const Key& key);
  std::optional<LostEntries> missing_in(const Key& key, const Gap& gap, const SegmentDamage& damage,
                                        Index from) const;
  bool has_memory_for(const Key& key, const SegmentDamage& damage, Index index) const;
  void require_remedy(const Found& found, const std::string& why, Remedy remedy);
  void wake(std::int64_t delay_us = 0);
  void step();
  void load_for_survey(const Piece& piece);
  // All return whether there is more to do at once.
  bool survey_some(const Segments::How& how);
  void end_survey();
  // segment_repair_wal.cc
  struct WalSearch {
    LogId log_id;
    std::vector<LostEntries> lost;  // rising
    Origin origin;
    env::Task done;
    std::uint64_t file = 0;  // the last that was read
    std::uint64_t last_file = 0;
  };
  void search_next_file();
  void search_in(const Slice& file, const WalSearch& search);
  // segment_repair_rewrite.cc
  bool begin_rewrite();
  bool is_ready(const Key& key, const SegmentDamage& damage) const;
  bool begin_rewrite(const Found& found);
  bool rewrite_some();
  Result<void, Error> read_some(const Found& found);
  void end_wait();
  bool finish_rewrite(const Found& found);
  void await_state();
  HeldDone then(void (SegmentRepair::*next)());  // an error ends the rewrite
  void put_in_place();
  void resume_rewrite();
  void give_up(std::optional<Error> error = std::nullopt);

  StoreParts& store_;
  std::function<void(LogId)> changed_;

  std::set<Key> damaged_;             // Invariant: has all segments with Segment::damage
  std::deque<Suspicion> suspicions_;  // bounded; a dropped one comes again with the next read
  std::optional<Survey> survey_;
  Target surveyed_;
  FileWindow survey_window_;
  std::deque<WalSearch> wal_searches_;  // the first one runs; one for each repair of a log
  std::unique_ptr<Rewrite> rewrite_;
  std::map<LogId, std::optional<std::int64_t>> proofs_;  // when each has ended; none: it runs
  bool is_stepping_ = false;                             // a timer or a load will call step()
  bool is_paused_ = false;                               // until the next upkeep, after a failed read
  std::uint64_t mended_count_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // null after stop()
};

}  // namespace kontiki::storage
