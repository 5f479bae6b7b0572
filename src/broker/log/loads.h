// Loads: the data that the reads of one partition miss, the loads that bring it, and the readers that wait for them.
// Another thread loads, so the shard never waits for the device. Part of the partition's ReadNotes, used on its shard.
#pragma once

#include "broker/log/read_place.h"
#include "env/executor.h"
#include "multiraft/replica.h"

#include <cstddef>
#include <map>
#include <memory>
#include <vector>

namespace kontiki::broker {

// A take ends at its first miss, so it gets only what one load has brought. This class doubles the loads for workers while
// they follow each other in a file. A queue whose jobs lie far apart keeps small loads.
class LoadGrowth {
 public:
  static constexpr std::size_t kBytesMax = 4u << 20;       // A take has so many bytes at most.
  static constexpr std::size_t kGapBytesMax = 256u << 10;  // Pieces with such a gap still follow each other.

  void grow(storage::Piece& piece);

 private:
  // Large payloads stand in another file than their entries.
  storage::Piece last_entries_;
  storage::Piece last_payloads_;
};

class Loads {
 public:
  bool is_loading(const ReadPlace& place) const;
  // The read at `place` needs this piece.
  void missed(const ReadPlace& place, storage::Piece piece);
  // Begins the load of a miss although nobody waits for it yet, unless the partition has a few loads running.
  void load_ahead(multiraft::Replica& replica, const ReadPlace& place);
  // Begins the load of a miss, unless it runs. Returns the tasks that run after it, also if the partition is gone by
  // then. Null if there is nothing to wait for.
  std::vector<env::Task>* waiters_of(multiraft::Replica& replica, const ReadPlace& place);
  // The read at `place` has returned data or an error.
  void was_read(const ReadPlace& place);
  // Forgets the misses that have not occurred since the previous call.
  void upkeep();
  bool is_empty() const { return missing_.empty(); }

 private:
  static constexpr std::size_t kAheadMax = 2;
  // At the bound, a miss without a running load is forgotten. Its reader misses again.
  static constexpr std::size_t kMissingMax = 64;
  // Index, place and payload take three loads. After more, the page cache does not keep the data, or the device does
  // not give it. Further loads pin their bytes or their failure.
  static constexpr unsigned kUnpinnedMax = 4;

  struct Load {
    storage::Piece piece;
    bool is_pinned = false;
    bool is_over = false;
    std::vector<env::Task> waiters = {};
  };
  struct Missing {
    storage::Piece piece = {};
    std::shared_ptr<Load> load = nullptr;  // of the piece; several places may share it
    unsigned loads = 0;                    // that were begun for this place
    std::shared_ptr<storage::Pins> pins = nullptr;
    bool is_old = false;

    bool is_loading() const { return load != nullptr && !load->is_over; }
  };

  void join(Missing& missing) const;  // a running load that brings its piece
  static void begin(multiraft::Replica& replica, Missing& missing);

  std::map<ReadPlace, Missing> missing_;
  LoadGrowth growth_;
};

}  // namespace kontiki::broker
