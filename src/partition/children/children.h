// Children: the jobs of a queue that a parent has added. It follows the changes of the queue's own group. A child is *open*
// until its parent has its end, or needs none. Then it is *settled*, and its row only keeps a repeated add out.
// A plain value, a function of the log; part of Partition.
// Design: docs/design/steps.md. Encoding: docs/format/child-jobs.md.
#pragma once

#include "base/bytes_io.h"
#include "partition/children/child_commands.h"
#include "share/offset_set.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::partition {

class Children {
 public:
  // A call's rows stay for so long after the last one is settled. Applying a command depends on it, so it never changes.
  static constexpr std::int64_t kKeptMs = 120'000;
  // The leader refuses further children beyond this, so that a snapshot fits into a frame.
  static constexpr std::size_t kSavedBytesMax = 48u << 20;

  struct Row {
    std::uint16_t number = 0;
    ChildEnd end = ChildEnd::kUnfinished;
    bool is_open = true;
    bool awaits_steps = false;
    Offset job{0};
    friend bool operator==(const Row&, const Row&) = default;
  };
  // These are the children of one call.
  struct Family {
    CallOrigin origin = {};
    bool is_orphaned = false;
    // The newest row was settled then, in ms since 1970.
    std::int64_t settled_ms = 0;
    // Invariant: it is not empty, and its numbers rise.
    std::vector<Row> rows = {};
    // This is derived.
    std::int32_t open = 0;

    const Row* find(std::uint16_t number) const;
    friend bool operator==(const Family&, const Family&) = default;
  };
  struct Tie {
    CallId call = {};
    std::uint16_t number = 0;
    friend auto operator<=>(const Tie&, const Tie&) = default;
  };
  // It is valid until the next change.
  struct Child {
    CallId call;
    const Family& family;
    const Row& row;
  };

  bool is_empty() const { return families_.empty() && !announced_; }
  const std::string& group() const { return group_; }
  const Family* family(const CallId& call) const;
  // It is none unless the job is an open child.
  std::optional<Child> child_at(Offset job) const;
  const std::map<Offset, Tie>& open() const { return open_; }
  const share::OffsetSet& open_offsets() const { return open_offsets_; }
  // These open children have ended, or await their steps. They stand by the partitions of their parents.
  const std::map<QueuePlace, std::set<Offset>>& due() const { return due_; }
  // So many open children wait in the window with a result or an error.
  std::int64_t archiving() const { return archiving_; }
  bool has_awaited_steps() const { return awaiting_steps_ > 0; }
  bool awaits_steps(Offset job) const;
  // The next records have these children.
  std::span<const ChildRows> announced() const {
    return announced_ ? announced_->calls : std::span<const ChildRows>();
  }
  // Whether a SettleChildren with these times would forget a call, or correct its date.
  bool has_old_calls(std::int64_t at_ms, std::int64_t due_ms) const;
  // This number is the replica's own, and rises with each change.
  std::uint64_t changes() const { return changes_; }
  // Both are estimates. The first is that of the memory.
  std::size_t bytes() const;
  std::size_t saved_bytes() const;

  void announce(AnnounceChildren children);
  void drop_announcement();
  // The log has got the offsets from `base` to before `end`. Their records may be lost.
  void take_records(Offset base, Offset end, bool has_records);
  // The queue's group has got this change. `finished` is the end of the children that it finishes. None: they have ended
  // in another cluster, in an unknown way.
  void follow(const share::Change& change, std::optional<ChildEnd> finished);
  // It ends the unfinished children from `first` to `last`.
  void end(Offset first, Offset last, ChildEnd end);
  // It drops the open children from `first` to `last`, so their parents add them again.
  void forget(Offset first, Offset last);
  // It passes over the rows of the other jobs.
  void apply(const ChildPage& page, const std::function<bool(Offset)>& is_unfinished);
  void apply(const SettleChildren& settle);

  void write(ByteWriter& out) const;
  // Returns false, and leaves an unspecified value, on bytes that write() does not make.
  bool read(ByteReader& in);
  friend bool operator==(const Children& a, const Children& b);

  // Names the first invariant that does not hold. It is empty if all do.
  std::string broken_invariant() const;

 private:
  struct Fields;
  using Families = std::map<CallId, Family>;

  void add(const ChildRows& call, const ChildRows::Row& row);
  // Lets `change` edit the row of each open child from `first` to `last`, and keeps all that is derived up to date.
  template <class Edit>
  void edit(Offset first, Offset last, Edit change);
  void note(Families::iterator family, const Row& row);
  void unnote(Families::iterator family, const Row& row);
  void note_state(const Family& family, const Row& row, std::int64_t sign);
  void erase(Families::iterator family);
  void forget_old_calls(std::int64_t at_ms, std::int64_t due_ms);

  std::string group_;
  // Invariant: no two open rows have the same job.
  Families families_;
  std::optional<AnnounceChildren> announced_;

  // The further members are derived.
  std::map<Offset, Tie> open_;
  share::OffsetSet open_offsets_;
  std::map<QueuePlace, std::set<Offset>> due_;
  // These calls have no open row. They stand by Family::settled_ms.
  std::set<std::pair<std::int64_t, CallId>> settled_;
  std::int64_t archiving_ = 0;
  std::int64_t awaiting_steps_ = 0;
  std::size_t rows_ = 0;
  std::size_t name_bytes_ = 0;
  std::uint64_t changes_ = 0;
};

// Whether a child with this end waits in the window until it is settled.
constexpr bool is_archiving(ChildEnd end) {
  return end >= ChildEnd::kAccepted && end <= ChildEnd::kExpired;
}

}  // namespace kontiki::partition
