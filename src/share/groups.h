// Groups: what all share groups have done with the records of one partition: a window for each group that has
// begun here. A plain value, a function of the changes in the partition's log; part of partition::Partition.
#pragma once

#include "base/bytes_io.h"
#include "share/change.h"
#include "share/recent_verdicts.h"
#include "share/window.h"

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::share {

class Groups {
 public:
  using Windows = std::map<std::string, Window, std::less<>>;  // by group

  const Windows& windows() const { return windows_; }
  const Window* find(std::string_view group) const;  // null: it has not begun here
  void apply(const Change& change);
  const RecentVerdicts& recent_verdicts() const { return recent_verdicts_; }
  void keep_verdicts(std::size_t ranges) { recent_verdicts_.keep_newest(ranges); }
  bool is_empty() const { return windows_.empty(); }
  // How much of limits::kShareRangesMax is taken. A group counts as well, and long names and reasons as several.
  std::size_t ranges() const { return ranges_; }
  std::int64_t archiving_records() const { return archiving_; }
  std::int64_t result_records() const { return results_; }
  bool has_results() const { return results_ > 0; }  // that are not planned yet
  bool has_reasons() const;                          // of workers
  // How many more ranges the group may make by acquiring records; 0 or less: none. A group may have as many
  // as are left for all groups, so the back-offs of one group leave room for the others. It has none at
  // limits::kShareLocksMax.
  std::int64_t room_of(std::string_view group) const;
  // Whether parts in the middle of ranges still fit.
  bool has_room_for(const std::vector<Part>& parts) const;

  // How many of these entries of the log are pages that a group still needs.
  std::int64_t live_pages_in(Index first, Index last) const;
  // False: the parked jobs have reached limits::kParkedStateBytesMax, and producers have to wait.
  bool has_room_to_park() const;
  bool has_page_with_priority() const;  // other than normal

  // The leader's; see Window.
  void lock_until(std::string_view group, Offset first, Offset last, std::string_view member,
                  std::int64_t until_ms);
  void back_off_until(std::string_view group, Offset first, Offset last, std::int64_t until_ms);
  void restart_locks(std::int64_t now_ms);
  void shorten_locks(std::int64_t now_ms, std::int64_t wall_ms);
  void see_page(std::string_view group, Index page, std::int64_t now_ms);

  Form shortest_form() const;
  void write(ByteWriter& out, Form form = Form::kShort) const;
  bool read(
      ByteReader& in,
      Form form = Form::kShort);  // false, and an unspecified value, on bytes that write() does not make
  // The times of slow rates follow the windows in a section of their own.
  bool has_spent() const;
  void write_spent(ByteWriter& out) const;
  bool read_spent(ByteReader& in);
  bool has_stated_takers() const;  // see Window
  void write_takers(ByteWriter& out) const;
  bool read_takers(ByteReader& in);
  friend bool operator==(const Groups& a, const Groups& b) { return a.windows_ == b.windows_; }

 private:
  // Changes a window, and counts its ranges anew.
  template <class Edit>
  void edit(Windows::iterator at, Edit change);

  Windows windows_;
  std::size_t ranges_ = 0;          // Derived.
  std::int64_t archiving_ = 0;      // Derived.
  std::int64_t results_ = 0;        // Derived.
  RecentVerdicts recent_verdicts_;  // Not part of the state.
};

// Of a group of that name without ranges; see Groups::ranges().
std::size_t ranges_for(std::string_view group);

}  // namespace kontiki::share
