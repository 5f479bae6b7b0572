// The request for sound copies of entries, which a replica with damage sends to the other members of its log. The broker
// carries it (broker/cluster/entry_copies_call.h).
#pragma once

#include "model/entry.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::multiraft {

struct CopiesRequest {
  LogId log_id{};
  Index first{};
  Index last{};
  bool wants_proof = false;  // the asker may have to be refilled, so the member shall read all of its copy
};

// Brokers send these numbers to each other: never renumber.
enum class CopyState : std::uint8_t {
  kSound = 0,
  kNone = 1,      // the member's copy of the first entry is damaged too, or it lacks the entry
  kNoAnswer = 2,  // it is down, has not started the replica, or cannot read now
};

struct CopiesAnswer {
  CopyState state = CopyState::kNoAnswer;
  bool compacts = false;   // the member compacts the log
  bool is_held = false;    // the entries stand below the start of its log
  bool is_proven = false;  // it has lately read all of its copy without damage
  Index reached{};         // kSound: `entries` are all that it has from `first` up to here
  std::vector<Entry> entries{};
};
using CopiesDone = std::move_only_function<void(CopiesAnswer)>;

// Asks a member. `done` runs once on this shard, in a task of its own.
using CopySource = std::function<void(NodeId member, const CopiesRequest&, CopiesDone done)>;

}  // namespace kontiki::multiraft
