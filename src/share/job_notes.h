// JobNotes: what a queue remembers of single jobs beside the window of its own group. That is the last error of failing
// jobs, the end of those that were not accepted at their first try, and the cancelled jobs that workers still hold.
// A plain value, a function of the log; part of partition::Partition. It is empty until the first NoteJobs.
// A replica that is short of memory forgets traces, errors and endings earlier than the others.
// Design: docs/design/jobs.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"
#include "share/change.h"
#include "share/groups.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::share {

// A command of the partition's log.
struct NoteJobs {
  struct Failure {
    Offset first;
    Offset last;
    std::string text = {};  // not empty. It may have a trace: see with_output()
    friend bool operator==(const Failure&, const Failure&) = default;
  };
  std::string group = {};  // the queue's own
  Offset forget_below{0};  // the leader's log begins there
  // These two announce the next change of the group.
  std::vector<Failure> failures = {};
  std::vector<Part> dropped =
      {};  // it finishes them without a dead letter. They are kAvailable, with their tries
  // The other fields are an operator's request to cancel or to run jobs.
  std::int64_t token = 0;  // 0: none
  std::uint32_t count = 0;
  std::vector<Offset> cancelled = {};  // rising. Those that `changes` leave acquired are *revoked*
  std::vector<Change> changes = {};
  friend bool operator==(const NoteJobs&, const NoteJobs&) = default;
};
void write(ByteWriter& out, const NoteJobs& note);
bool read(ByteReader& in, NoteJobs& note);  // false on bytes that write() does not make

struct AdoptNotes;

class JobNotes {
 public:
  static constexpr std::size_t kErrorsMax = 8192;          // beyond, the oldest is forgotten
  static constexpr std::size_t kEndingsMax = 8192;         // beyond, the lowest is forgotten
  static constexpr std::size_t kTraceBytesMax = 2u << 20;  // beyond, the oldest errors lose their traces
  static constexpr std::size_t kTokensMax = 256;           // beyond, the oldest is forgotten

  enum class End : std::uint8_t {  // never renumber
    kAccepted = 0,
    kCancelled = 1,
    kDead = 2,
    kDropped = 3,
    kResultDropped = 4,  // it is accepted with a result, in a queue that keeps none
  };
  struct Ending {
    Offset first;
    Offset last;
    End end = End::kAccepted;
    std::int16_t deliveries = 1;
    friend bool operator==(const Ending&, const Ending&) = default;
  };

  bool is_empty() const { return group_.empty(); }
  std::string_view error_of(Offset job) const;  // empty: none
  std::string_view trace_of(Offset job) const;  // likewise
  bool has_traces() const { return !traced_.empty(); }
  // Of a finished job. None: it is forgotten.
  std::optional<Ending> ending_of(Offset job) const;
  std::int64_t dead_in(Offset from, Offset to) const;  // of the offsets [from, to)
  // The job is cancelled, and a member of some group still holds it.
  const std::set<Offset>& revoked() const { return revoked_; }
  std::optional<std::uint32_t> count_of(std::int64_t token) const;  // none: the request is not known

  const std::map<Offset, Ending>& endings() const { return endings_; }
  Offset known_from() const { return known_from_; }
  std::optional<Offset> next_with_error(Offset from) const;
  std::string_view whole_error_of(Offset job) const;  // with its trace, as it is stored

  // These estimate the memory. The oldest traces and errors, and the lowest endings, are forgotten first.
  std::size_t trace_bytes() const;
  std::size_t error_bytes() const;
  std::size_t ending_bytes() const;
  void shrink_traces_to(std::size_t bytes);
  void shrink_errors_to(std::size_t bytes);
  void shrink_endings_to(std::size_t bytes);

  // These also apply the changes to `groups`.
  void apply(const AdoptNotes& adopted, Groups& groups);
  void apply(const NoteJobs& note, Groups& groups);
  void apply(const Change& change, Groups& groups) { apply(change, groups, End::kAccepted); }

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const JobNotes&, const JobNotes&) = default;

 private:
  struct Fields;
  struct Error {
    std::uint64_t number = 0;  // rises with each error
    std::string text = {};
    friend bool operator==(const Error&, const Error&) = default;
  };
  void apply(const Change& change, Groups& groups, End usual);
  void note_finished(const Window& window, const Part& part, End usual);
  void set_ending(Ending ending);
  void set_error(Offset job, Error error);
  void count_trace(const Error& error);
  void drop_trace(Error& error);
  void forget_errors(Offset first, Offset last);

  std::string group_;
  std::map<Offset, Error> errors_;
  std::map<Offset, Ending> endings_;  // By their first offset. Invariant: no two overlap.
  Offset known_from_{0};              // endings below it may be forgotten
  std::set<Offset> revoked_;          // bounded by the locks
  std::vector<std::pair<std::int64_t, std::uint32_t>> tokens_;  // with their counts, oldest first
  std::map<std::uint64_t, Offset> errors_by_age_;               // Derived.
  std::set<std::uint64_t> traced_;  // Derived: the numbers of the errors with a trace.
  std::size_t trace_bytes_ = 0;     // Derived.
  std::size_t line_bytes_ = 0;      // Derived.
};

// A command of the partition's log, about jobs that no worker of this cluster has ended. It also announces
// End::kResultDropped.
struct AdoptNotes {
  std::string group = {};                 // the queue's own
  std::vector<Change> changes = {};       // they finish jobs that nobody holds, and leave no notes
  Offset known_from{0};                   // a job below it that has no ending is unknown
  bool lowers_known_from = false;         // otherwise that offset only rises
  std::vector<Offset> gone_endings = {};  // by their first offsets
  std::vector<JobNotes::Ending> endings = {};
  std::vector<Offset> gone_errors = {};
  std::vector<std::pair<Offset, std::string>> errors = {};
  friend bool operator==(const AdoptNotes&, const AdoptNotes&) = default;
};
void write(ByteWriter& out, const AdoptNotes& adopted);
bool read(ByteReader& in, AdoptNotes& adopted);  // false on bytes that write() does not make

}  // namespace kontiki::share
