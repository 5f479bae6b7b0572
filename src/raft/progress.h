// Progress: the state of one peer as its leader sees it, and the messages under way to it. Owned by the Core,
// alive while it leads.
//
//   probe      one message at a time until the place where the logs agree is found
//   replicate  a pipeline: `next` runs ahead of the answers, bounded in messages and bytes
//   snapshot   the peer needs entries that were cut away; nothing is sent until SnapshotSent
#pragma once

#include "model/ids.h"
#include "raft/options.h"

#include <cstdint>
#include <vector>

namespace kontiki::raft {

// What a leader knows of a peer; for status and tests.
struct PeerStatus {
  NodeId peer;
  Index match;
  Index next;
  enum class Mode : std::uint8_t { kProbe, kReplicate, kSnapshot } mode = Mode::kProbe;
  bool alive = true;
  bool in_doubt = false;  // holds entries, but counts for nothing
  bool is_held = false;   // takes no more entries for now: see Filled
  // It holds all that the log held so many of the leader's ticks ago; kUnknownTicks if that is not known.
  std::uint32_t lag_ticks = 0;
  static constexpr std::uint32_t kUnknownTicks = 1u << 31;
};

struct Progress {
  using Mode = PeerStatus::Mode;
  // Entries (prev, last], sent and not answered.
  struct Inflight {
    Index prev;
    Index last;
    std::uint64_t bytes = 0;
  };

  NodeId peer;
  Index match;    // Invariant: durable on the peer up to here, as far as it told since its last connection
  Index certain;  // Invariant: <= match; the part of it that counts, since no doubt stood beside it
  Index next;     // Invariant: match < next <= last index + 1
  Mode mode = Mode::kProbe;
  bool waiting = false;            // probe: one is under way
  bool is_held = false;            // replicate: it takes no more entries, so none are sent
  Index commit_known;              // the commit index that the peer told
  Index commit_sent;               // the commit index that it must know if nothing was lost
  Index commits_awaited;           // up to here it gets each commit index at once: see SendCommits
  std::uint64_t round = 0;         // the last read-index round that it answered
  std::uint32_t silent_ticks = 0;  // since it answered or was asked, while something is missing
  // At most one message with entries per step, so that Filled can bound the next.
  std::uint64_t sent_in_step = 0;
  std::uint64_t inflight_bytes = 0;
  std::vector<Inflight> inflight;  // Bound: Options::inflight_messages_max
  // Of a peer in doubt (doubt.cc).
  std::uint64_t doubt = 0;  // the token that it told
  Index doubted_match;      // durable on it since this doubt began
  Index barrier;            // the doubt is settled when others have committed this, and the peer holds it
  // For the status alone. How far behind it is is measured in rounds (dissertation 4.2.1): in each it has to
  // reach the end that the log had at the round's beginning.
  std::uint32_t lag_ticks = PeerStatus::kUnknownTicks;
  std::uint32_t goal_ticks = 0;  // since the round began
  Index goal;

  void begin_rounds(Index log_last);
  void measure_lag(Index log_last);  // once a tick
  void probe_from(Index index);      // probe with next = index, at the next chance
  void replicate_from(Index index);  // the logs agree before `index`: open the pipeline there
  void await_snapshot();
  // Its connection broke, or its process is new: nothing that is under way counts, and what it holds must be
  // asked for again, because it may have had to throw damaged data away.
  void forget(Index log_start, Index log_last);

  bool full(const Options& options) const;
  void acknowledged(Index index);  // frees what is under way up to `index`
  // The driver put only `count` entries into the message after `prev`. False if no such message is under way.
  bool filled(Index prev, std::uint64_t count, std::uint64_t bytes);

 private:
  void drop_inflight();
};

}  // namespace kontiki::raft
