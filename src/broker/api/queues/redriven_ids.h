// RedrivenIds: finds the letters whose unique id an unfinished job has, so that a redrive keeps them. A job that is added
// between this question and the move wins, and the queue drops the redriven one as a repeat. See docs/design/jobs.md.
//
// A part of one redrive request, on its connection's shard.
#pragma once

#include "broker/api/queues/redrive_targets.h"
#include "broker/cluster/peer_call.h"
#include "partition/unique_ids.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace kontiki::broker {

// It asks a queue's leader which ids its unfinished jobs have.
struct TakenIdsCall {
  static constexpr PeerCall kKind = PeerCall::kTakenIds;
  struct Id {
    partition::IdHash hash = {};
    static void fields(auto& io, auto& self) { io(self.hash.first, self.hash.second); }
    friend bool operator==(const Id&, const Id&) = default;
  };
  using Answer = std::vector<Id>;  // the taken ones
  LogId partition = {};
  std::vector<Id> ids = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.ids); }
};
void serve(ShardContext& at, const TakenIdsCall& call, CallDone<TakenIdsCall> done);

class RedrivenIds {
 public:
  struct Answer {
    TakenIdsCall asked = {};
    TakenIdsCall::Answer taken = {};
  };

  // The id that the letter's job would take in its target. Requires the letter's content.
  static std::optional<partition::IdHash> id_of(const metadata::Cluster& cluster,
                                                const RedrivenLetter& letter,
                                                const RedriveTargets::Target& target);
  // Asks about the ids of all letters that have their content. `done` runs once, with nothing after a failure.
  static void ask(ShardContext& shard, LogId queue, const std::deque<RedrivenLetter>& letters,
                  std::move_only_function<void(std::optional<Answer>)> done);
  void take_answer(const Answer& answer);

  bool knows(LogId queue, const partition::IdHash& id) const;
  // Requires knows().
  bool is_taken(LogId queue, const partition::IdHash& id) const { return is_taken_.at(queue).at(id); }
  // A letter with this id has joined a plan.
  void take(LogId queue, const partition::IdHash& id) { is_taken_[queue][id] = true; }

 private:
  // The letters of one read bound both the queues and the ids of each.
  std::map<LogId, std::unordered_map<partition::IdHash, bool, partition::IdHash::Bucket>> is_taken_;
};

}  // namespace kontiki::broker
