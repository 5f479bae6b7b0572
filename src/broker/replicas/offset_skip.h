// OffsetSkip: a leader leaves a gap of offsets, so that it reuses none that clients may remember. It does so after a start
// from an old copy, for a restore, and before a forced promotion. See docs/design/repair.md.
//
// It owns the skip that was requested, with its answer, and the term in which a forced promotion has skipped. It is part
// of a PartitionHost, and is used only on that shard.
#pragma once

#include "base/lazy.h"
#include "broker/replicas/partition_context.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

class OffsetSkip {
 public:
  using Done = std::move_only_function<void(kafka::ErrorCode)>;

  explicit OffsetSkip(PartitionContext& host) : host_(host) {}

  // Raises the log's end to `end`. The partition must have stopped serving. `done` runs at the next answer().
  void request(Offset end, Done done);
  void answer(kafka::ErrorCode error);
  // While this is true, a leader serves only after advance() has returned true.
  bool may_be_due() const;
  // Proposes the next gap, if one is needed. Returns true once the whole log is applied and all gaps are made.
  bool advance();
  // Returns true only the first time in each term, because each leader makes its own gap for a forced promotion.
  bool note_forced_promotion();
  // Gives back memory that is not in use.
  void upkeep();

 private:
  struct State {
    // Invariant: `end` is 0 unless `done` is set.
    Offset end{0};
    Done done;
    Term promotion_term;
  };

  bool is_in_era_of_old_copy() const;
  bool has_applied_all() const;
  // Returns the high watermark if no skip is due.
  Offset end_after_skip() const;
  void propose_in(std::int64_t delay_us);

  PartitionContext& host_;
  Lazy<State> state_;
};

}  // namespace kontiki::broker
