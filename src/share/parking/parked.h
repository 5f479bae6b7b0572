// Parked: the jobs of one share group that stand in pages of the log. It knows their offsets, which rows of each page are
// live, and a summary of those. A plain value; part of Window. See docs/design/queues.md.
#pragma once

#include "share/offset_bitmap.h"
#include "share/parking/page.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::share {

struct Page {
  Wait wait = Wait::kReady;
  Priority priority = Priority::kNormal;
  std::uint16_t written = 0;             // rows
  std::vector<std::uint64_t> live = {};  // a bit for each of them
  PageSummary summary = {};
  // The leader's own, by its steady clock: the page was committed by then. Not part of the state.
  std::int64_t seen_ms = kNoDeadline;

  bool is_live(std::size_t row) const { return row < written && ((live[row / 64] >> (row % 64)) & 1) != 0; }
  bool is_committed() const { return seen_ms != kNoDeadline; }
  friend bool operator==(const Page& a, const Page& b) {
    return a.wait == b.wait && a.priority == b.priority && a.written == b.written && a.live == b.live &&
           a.summary == b.summary;
  }
};

// Invariant: each offset has exactly one live row. A live row without an offset is *dead*: a deletion or a cancellation
// has finished its job without reading the page. The leader removes such rows soon.
class Parked {
 public:
  const OffsetBitmap& offsets() const { return offsets_; }
  const std::map<Index, Page>& pages() const { return pages_; }
  bool has_dead_rows() const { return live_rows_ > offsets_.count(); }
  // Whether the page may have one.
  bool may_have_dead_rows(const Page& page) const {
    return has_dead_rows() && page.summary.lowest <= dead_last_ && page.summary.highest >= dead_first_;
  }
  // It rises when pages go without an edit.
  std::uint64_t drops() const { return drops_; }
  std::size_t saved_bytes() const;  // at most

  // The rows below `start` are dead.
  void add(const NewPage& page, Offset start);
  void edit(const PageEdit& edit);
  // These jobs are not parked any more. A page goes if it has no other jobs.
  void remove(Offset first, Offset last);

  // The leader's: this page, or each one, is committed.
  void see(Index page, std::int64_t now_ms);
  void see_all(std::int64_t now_ms);

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const Parked& a, const Parked& b) {
    return a.offsets_ == b.offsets_ && a.pages_ == b.pages_;
  }

  // Names the first invariant that does not hold; empty if all do. See invariants.cc.
  std::string broken_invariant() const;

 private:
  void note_dead(Offset first, Offset last);

  OffsetBitmap offsets_;
  std::map<Index, Page> pages_;  // the leader keeps them to kPagesMax

  // Derived.
  std::int64_t live_rows_ = 0;
  Offset dead_first_ = kOffsetMax;  // no dead row has a lower offset
  Offset dead_last_{0};
  std::uint64_t drops_ = 0;
};

}  // namespace kontiki::share
