// Calls: the open calls of a queue's jobs, with the ends of their children so far. A call closes when its step gets a
// value, or when its parent ends. A plain value, a function of the log; part of Partition.
// Design: docs/design/steps.md. Encoding: docs/format/child-jobs.md.
#pragma once

#include "base/bytes_io.h"
#include "partition/children/child_commands.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::partition {

// A call has closed while it had unfinished children in these partitions.
struct ClosedCall {
  CallId id = {};
  std::vector<QueuePlace> places = {};
  friend bool operator==(const ClosedCall&, const ClosedCall&) = default;
};
using ClosedCalls = std::vector<ClosedCall>;

class Calls {
 public:
  // The leader postpones further calls beyond this, so that a snapshot fits into a frame.
  static constexpr std::size_t kSavedBytesMax = 36u << 20;
  // The calls of each depth may always take so much. So the deepest ones can end, and make room for their ancestors.
  static constexpr std::size_t kReservedBytesOfDepth = 768u << 10;
  using Name = std::pair<Offset, StepKey>;

  bool is_empty() const { return calls_.empty(); }
  const std::string& group() const { return group_; }
  // The results are null for a closed call, and are valid until the next change.
  const Call* find(const CallId& id) const;
  const Call* find(Offset parent, StepKey key) const;
  const std::map<Name, CallId>& by_parent() const { return by_parent_; }
  // All children of these calls have ended.
  const std::set<CallId>& complete() const { return complete_; }
  // These calls have a timeout. They stand by its end.
  const std::set<std::pair<std::int64_t, CallId>>& timeouts() const { return timeouts_; }
  // These calls have words. The last one has the most for its size, so its step is the cheapest to write again.
  const std::set<std::pair<std::size_t, CallId>>& with_words() const { return with_words_; }
  // The words of all calls take about so many bytes.
  std::size_t word_bytes() const { return word_bytes_; }
  // Whether this end would count.
  bool awaits(const CallId& id, const QueuePlace& from, std::uint16_t number) const;
  // So many children of the call have no end. Requires an open call.
  std::size_t unfinished_in(const CallId& id) const {
    return static_cast<std::size_t>(calls_.at(id).unfinished);
  }
  // The page has the calls of the first parents from this offset on. It ends with the parent that reaches the size.
  CallPage page(Offset from, std::size_t bytes_max) const;
  // This number is the replica's own, and rises with each change.
  std::uint64_t changes() const { return changes_; }
  // Both are estimates. The first is that of the memory.
  std::size_t bytes() const;
  std::size_t saved_bytes() const { return frame_bytes_ + word_bytes_; }
  // This is the saved size of the calls whose children have this depth, without their words.
  std::size_t bytes_at_depth(std::uint8_t depth) const { return depth_bytes_.at(depth); }

  // The caller has checked that the parent has not ended.
  void open(std::string group, Call call);
  void apply(EndChildren ends);
  void apply(const ShelveChildren& shelve);
  // They add the calls that have unfinished children to `closed`.
  void close(Offset parent, StepKey key, ClosedCalls& closed);
  void close_all_of(Offset first, Offset last, ClosedCalls& closed);

  void write(ByteWriter& out) const;
  // Returns false, and leaves an unspecified value, on bytes that write() does not make.
  bool read(ByteReader& in);
  friend bool operator==(const Calls& a, const Calls& b);

  // Names the first invariant that does not hold. It is empty if all do.
  std::string broken_invariant() const;

 private:
  struct Counted {
    Call call = {};
    // These two are derived.
    std::int32_t unfinished = 0;
    std::size_t word_bytes = 0;
    friend bool operator==(const Counted&, const Counted&) = default;
  };

  // Each change of a call's ends or words stands between these two.
  void unnote(const Counted& one);
  void note(const Counted& one);
  void erase(std::map<Name, CallId>::iterator name, ClosedCalls& closed);

  std::string group_;
  // Invariant: no two have the same parent and key.
  std::map<CallId, Counted> calls_;

  // The further members are derived.
  std::map<Name, CallId> by_parent_;
  std::set<CallId> complete_;
  std::set<std::pair<std::int64_t, CallId>> timeouts_;
  std::set<std::pair<std::size_t, CallId>> with_words_;
  std::size_t word_bytes_ = 0;
  std::size_t frame_bytes_ = 0;
  std::array<std::size_t, kChildDepthMax + 1> depth_bytes_ = {};
  std::uint64_t changes_ = 0;
};

}  // namespace kontiki::partition
