// JobMemory: the budget for all that the replicas of a shard remember of single jobs. Above it, they forget.
// A part of the Queues. Design: docs/design/jobs.md.
#pragma once

#include "model/ids.h"
#include "share/progress_notes.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <unordered_map>

namespace kontiki::share {
struct AdoptNotes;
}

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class JobMemory {
 public:
  // They are forgotten in this order, but each kind may keep an eighth of the budget.
  enum Kind : std::uint8_t { kTraces, kRunTimes, kVerdicts, kHistories, kErrors, kEndings, kKinds };

  explicit JobMemory(ShardContext& shard);

  // Replaces the replica's earlier count. Any replica of the shard may forget something meanwhile.
  void count(PartitionHost& host);
  void remove(LogId partition) { set(partition, {}); }
  // Forgets the tries of the jobs that the queue no longer keeps.
  void upkeep(PartitionHost& host);
  // A mirror sends its notes again and again. This removes those for which there was no room lately.
  // Returns false if the command then changes nothing.
  bool thin_out(const PartitionHost& copy, share::AdoptNotes& adopted) const;

  share::ProgressNotes& progress() { return progress_; }
  std::size_t bytes() const;
  std::size_t bytes_max() const { return bytes_max_; }

 private:
  using Sizes = std::array<std::size_t, kKinds>;
  static Sizes sizes_of(const PartitionHost& host);
  void set(LogId partition, const Sizes& sizes);
  void shrink(Kind kind, std::size_t bytes);

  ShardContext& shard_;
  const std::size_t bytes_max_;

  share::ProgressNotes progress_;
  // Invariant: each of these replicas remembers something.
  std::unordered_map<LogId, Sizes> replicas_;
  // Invariant: this is the sum of replicas_.
  Sizes all_ = {};
  // Each kind counts as short of room until this time of the steady clock.
  std::array<std::int64_t, kKinds> short_until_us_ = {};
};

}  // namespace kontiki::broker
