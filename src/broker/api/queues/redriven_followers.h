// RedrivenFollowers: finds the letters of followers that a redrive has to keep. Such a follower would lose its condition
// in another queue, or would wait for ever without its batch. See docs/design/jobs.md.
//
// A part of one redrive request, on its connection's shard.
#pragma once

#include "broker/cluster/peer_call.h"
#include "kafka/dead_letter.h"
#include "metadata/types.h"
#include "model/record_batch.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

// It asks a queue's leader which batches its jobs follow.
struct FollowedJobBatchesCall {
  static constexpr PeerCall kKind = PeerCall::kFollowedBatches;
  struct Answer {
    // There is one for each job. It is empty if the queue knows no such follower.
    std::vector<std::string> names = {};
    static void fields(auto& io, auto& self) { io(self.names); }
  };
  LogId partition = {};
  std::vector<Offset> jobs = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.jobs); }
};
void serve(ShardContext& at, const FollowedJobBatchesCall& call, CallDone<FollowedJobBatchesCall> done);

class RedrivenFollowers {
 public:
  // Whether the letter of this record can go to the queue `target` only after the answer to ask().
  bool needs_answer(const kafka::DeadLetter& letter, const RecordBatchView::Record& content,
                    const metadata::Topic& target) const;
  // `jobs` are the offsets that the letters' jobs had in the queue. `done` runs once, with no names after a failure.
  static void ask(ShardContext& shard, const metadata::Topic& queue, std::vector<Offset> jobs,
                  std::move_only_function<void(Uuid, std::map<Offset, std::string>)> done);
  // The answer replaces the one before.
  void take_answer(Uuid queue, std::map<Offset, std::string> followed);

  // Returns why the letter cannot go to the queue `target`. It is empty if it can.
  std::string objection(const kafka::DeadLetter& letter, const RecordBatchView::Record& content,
                        const metadata::Topic& target) const;

 private:
  Uuid queue_;
  // It has the batch that each job of queue_ follows, for the letters of one read at most.
  std::map<Offset, std::string> followed_;
};

}  // namespace kontiki::broker
