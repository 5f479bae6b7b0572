// Window: what one share group has done with the records of one partition. Below start() every record is
// finished, from end() on none was ever acquired. Between them lie ranges without gap or overlap, each in one
// state. Parked jobs lie inside of finished ranges, so that they cost no range: ask part_from() for an offset's
// state. A plain value, a function of the changes that were applied to it; part of Groups.
//
// The leader keeps a window of its own beside the replicated one. Only there locks end by a steady clock.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "share/extremes.h"
#include "share/lock.h"
#include "share/parking/parked.h"
#include "share/spent.h"

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::share {

enum class State : std::uint8_t {  // never renumber
  kAvailable = 0,
  kAcquired = 1,
  kFinished = 2,    // accepted, rejected, delivered too often, or no record at all
  kArchiving = 3,   // its dead letter or its result has yet to be written
  kBackingOff = 4,  // released; available again after a wait
  kParked = 5,      // it stands in a page. No change and no range has this state
};

// Why a record is archiving.
enum class Cause : std::uint8_t {  // never renumber
  kNone = 0,
  kRejected = 1,
  kDeliveryLimit = 2,
  kExpired = 3,
  kAccepted = 4,  // it gets a result, and no dead letter. See worker_result.h
};
inline constexpr std::size_t kReasonBytesMax = 200;  // of a worker's own words
void write_cause(ByteWriter& out, Cause cause, std::string_view reason);
bool read_cause(ByteReader& in, Cause& cause,
                std::string& reason);  // false on bytes that write_cause() does not make

// A wait takes four bytes if it fits into them, as in all older versions. A reader gets a negative one from other bytes.
void write_wait(ByteWriter& out, const std::int64_t& wait_ms);
std::int64_t read_wait(ByteReader& in);

// The records from `first` to `last` are in this state from now on.
struct Part {
  Offset first;
  Offset last;
  State state = State::kAvailable;
  std::int16_t deliveries = 0;  // so far, this one included; 0 if finished
  Cause cause =
      Cause::kNone;          // kArchiving; the leader also notes it for a dropped record, which is kFinished
  std::int64_t wait_ms = 0;  // kBackingOff only
  std::string reason = {};   // the worker's, if it is archiving; also of a snooze
  // A worker has accepted these finished jobs. Only a queue with batches says so.
  bool is_accepted = false;

  bool has_result() const { return cause == Cause::kAccepted; }
  bool is_dead() const { return state == State::kArchiving && !has_result(); }
  friend bool operator==(const Part&, const Part&) = default;
};
// Adds a part behind the others, or makes the last one longer.
void append(std::vector<Part>& parts, const Part& part);
std::int64_t records_in(const std::vector<Part>& parts);

// No job from `first` to `last` has a ttl or has to wait for a time, so the next leader need not read them.
struct PlainRun {
  Offset first;
  Offset last;
  bool is_keyless = false;  // none of them has a key, either
  friend bool operator==(const PlainRun&, const PlainRun&) = default;
};

// The long form of a saved window has the ends of locks, parked jobs, ranks and plain runs.
enum class Form : std::uint8_t { kShort, kLong };

class Window {
 public:
  struct Range {
    Offset last;
    State state = State::kAvailable;
    std::int16_t deliveries = 0;
    Cause cause = Cause::kNone;
    std::int64_t lock_ms = 0;              // how long its lock or its back-off lasts; otherwise 0
    std::shared_ptr<const Holder> holder;  // null unless it is acquired
    std::int64_t ends_ms = 0;              // since 1970, of that lock or back-off; 0: not known
    // The leader's own, by its steady clock: then the lock or the back-off ends. Not part of the state.
    std::int64_t until_ms = kNoDeadline;
    std::shared_ptr<const std::string> own_reason =
        {};  // null unless it is archiving, and the worker gave one

    bool has_result() const { return cause == Cause::kAccepted; }
    std::string_view reason() const {
      return own_reason ? std::string_view(*own_reason) : std::string_view();
    }
  };
  using Ranges = std::map<Offset, Range>;  // by their first offset
  // What one member has acquired.
  struct Held {
    std::shared_ptr<const Holder> holder;
    std::set<Offset> ranges;
    std::int64_t records = 0;
  };

  explicit Window(Offset start = Offset(0)) : start_(start) {}

  Offset start() const { return start_; }
  Offset end() const { return ranges_.empty() ? start_ : ranges_.rbegin()->second.last + 1; }
  const Ranges& ranges() const { return ranges_; }
  // The range that holds the offset; end() of ranges() if it lies outside of the window.
  Ranges::const_iterator find(Offset offset) const;
  // Offsets from this one on that are in its state. Those beyond the window are available.
  Part part_from(Offset offset) const;
  // The first offset from this one on that is neither finished nor parked.
  Offset next_in_memory(Offset from) const;
  // How many offsets from `from` to before `to` are not finished, also beyond the window.
  std::int64_t unfinished_in(Offset from, Offset to) const;
  // The first available range that does not end before `from`; end() of ranges() if there is none.
  Ranges::const_iterator next_available(Offset from) const;
  const Held* held_by(std::string_view member) const;                             // null if nothing
  const std::map<std::string, Held, std::less<>>& held() const { return held_; }  // by member
  std::int64_t finished_records() const { return finished_ - parked_.offsets().count(); }
  std::int64_t acquired_records() const { return acquired_; }
  std::int64_t backing_off_records() const { return backing_off_; }
  // These three count only the records that wait for their dead letters.
  std::int64_t archiving_records() const { return archiving_records_; }
  const std::set<Offset>& archiving() const { return archiving_; }  // the first offsets of those ranges
  std::size_t letter_bytes() const { return letter_bytes_; }        // of their reasons
  // The next three count the accepted jobs whose results are not planned yet.
  std::int64_t result_records() const { return result_records_; }
  const std::set<Offset>& results() const { return results_; }
  std::size_t result_bytes() const { return result_bytes_; }  // about, in their topic

  std::size_t ranges_in(State state) const { return ranges_in_.at(static_cast<std::size_t>(state)); }
  std::size_t reason_bytes() const { return reason_bytes_; }  // of all ranges

  const Parked& parked() const { return parked_; }
  Rank rank_of(Offset offset) const;             // of a job that is not parked
  Rank last_rank() const { return last_rank_; }  // that was given
  Offset next_ranked(
      Offset from) const;  // the first job with a given rank that is not parked; kOffsetMax: none
  // The last offset of the plain run that has this one.
  std::optional<Offset> plain_until(Offset offset, bool must_be_keyless) const;
  Form shortest_form() const;
  const Spent& spent() const { return spent_; }  // write() and read() leave it out
  Spent& spent() { return spent_; }

  // Nothing below the start changes: what is finished there stays so. What lies between the end and a part
  // beyond it is available. Its lock or back-off begins at `decided_ms` (since 1970; 0: not known).
  void put(const Part& part, const Lock& lock, std::int64_t decided_ms = 0);
  void park(const NewPage& page);
  void edit(const PageEdit& page) { parked_.edit(page); }
  void set_rank(Offset offset, Rank rank);
  void note_plain(const PlainRun& run);

  // The leader's. Sets when the member's locks on these records end; those of others stay.
  void lock_until(Offset first, Offset last, std::string_view member, std::int64_t until_ms);
  // Sets when the back-off of these records ends.
  void back_off_until(Offset first, Offset last, std::int64_t until_ms);
  // Every lock and every back-off runs anew, and every page is committed.
  void restart_locks(std::int64_t now_ms);
  // Those with a known end last only until then. `wall_ms` is the time since 1970 at `now_ms`, or earlier.
  void shorten_locks(std::int64_t now_ms, std::int64_t wall_ms);
  void see_page(Index page, std::int64_t now_ms) { parked_.see(page, now_ms); }
  // Ranges by the end of their locks, the first one first; without those that have none.
  const std::set<std::pair<std::int64_t, Offset>>& deadlines() const { return deadlines_; }

  void write(ByteWriter& out, Form form) const;
  bool read(ByteReader& in,
            Form form);  // false, and an unspecified value, on bytes that write() does not make
  // write() and read() leave the takers to the member ids. These two follow them if that is not enough.
  bool has_stated_takers() const;
  void write_takers(ByteWriter& out) const;
  bool read_takers(ByteReader& in);
  friend bool operator==(const Window& a, const Window& b);  // without what is the leader's own

  // Names the first invariant that does not hold; empty if all do. See invariants.cc.
  std::string broken_invariant() const;

 private:
  using At = Ranges::iterator;
  static bool is_alike(const Range& a, const Range& b);
  void place(Offset first, Range range);
  bool read_ranges(ByteReader& in, Form form);
  bool read_waiting(ByteReader& in);
  At split(Offset at);
  At split(At left, Offset at);
  At insert(At before, Offset first, Range range);
  At erase(At at);
  At merge_around(At at);  // what it is part of then
  At set_until(At at, std::int64_t until_ms);
  void set_last(At at, Offset last);
  void drop_finished();
  // A range has so many records more, or fewer.
  void count(const Range& range, std::int64_t records);
  void note(At at);    // into what is derived
  void unnote(At at);  // out of it

  Offset start_;
  // Invariant: contiguous from start_ on; the first is finished only if start_ is parked; no two neighbours could be one.
  Ranges ranges_;
  Parked parked_;
  std::map<Offset, Rank> ranks_;  // the given ones of jobs that are neither finished nor parked
  Rank last_rank_{Offset(0), 0};
  OffsetSet plain_;  // Invariant: nothing below start_.
  bool is_plain_keyless_ = false;
  Spent spent_;

  // Derived.
  std::set<Offset> available_;
  std::set<Offset> archiving_;
  std::set<Offset> results_;
  std::map<std::string, Held, std::less<>> held_;
  std::set<std::pair<std::int64_t, Offset>> deadlines_;
  std::int64_t finished_ = 0;
  std::int64_t acquired_ = 0;
  std::int64_t backing_off_ = 0;
  std::int64_t archiving_records_ = 0;
  std::size_t letter_bytes_ = 0;
  std::int64_t result_records_ = 0;
  std::size_t result_bytes_ = 0;
  std::size_t reason_bytes_ = 0;
  std::array<std::size_t, 5> ranges_in_ = {};  // by state
  std::size_t known_ends_ = 0;                 // ranges
};

}  // namespace kontiki::share
