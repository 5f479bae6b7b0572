// Confirmations: holds back the answer to a change of the metadata until every running broker has applied the change
// on all its shards. A client's next request may go to any of them.
//
// A broker that is gone is not waited for: it catches up before it serves again. One that seems to run but does not
// confirm is waited for up to kWaitUsMax.
//
// Owned by the Controller, used on shard 0. One call to each broker at a time, however many changes wait.
#pragma once

#include "broker/cluster/peer_call.h"
#include "env/executor.h"
#include "metadata/command.h"
#include "model/ids.h"
#include "multiraft/replica.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

// Asks how far the broker has applied the metadata. The answer waits a moment for `index`.
struct AppliedCall {
  static constexpr PeerCall kKind = PeerCall::kApplied;
  struct Answer {
    Index applied = {};  // on every shard
    static void fields(auto& io, auto& self) { io(self.applied); }
    friend bool operator==(const Answer&, const Answer&) = default;
  };
  Index index = {};
  static void fields(auto& io, auto& self) { io(self.index); }
};
void serve(ShardContext& at, AppliedCall call, CallDone<AppliedCall> done);

class Confirmations {
 public:
  static constexpr std::int64_t kWaitUsMax = 3'000'000;

  explicit Confirmations(ClusterNode& broker) : broker_(broker) {}

  // False for the commands that brokers submit for their own work.
  static bool is_needed(const metadata::CommandBody& command);
  // `done` when the running brokers have all that this one has applied, or at `deadline_us`.
  void hold(std::int64_t deadline_us, env::Task done);
  std::size_t held() const { return held_.size(); }

  // Answers an AppliedCall. `metadata` is this broker's replica of the log.
  void answer(multiraft::Replica& metadata, Index index, CallDone<AppliedCall> done);
  void metadata_applied();
  void stop();  // releases all

 private:
  struct Held {
    Index index;
    std::int64_t deadline_us = 0;
    env::Task done;
  };
  struct Peer {
    Index applied = {};
    bool is_asked = false;
  };
  void look();
  void ask(NodeId node, Index index);
  void answer_up_to(Index index);
  Index applied() const;

  ClusterNode& broker_;
  std::vector<Held> held_;  // by rising index; bounded by Controller::kCommandsMax
  std::map<NodeId, Peer> peers_;
  std::multimap<Index, CallDone<AppliedCall>> questions_;  // about one of each broker
  bool is_look_posted_ = false;
  bool is_answer_timed_ = false;
  bool is_stopped_ = false;
};

}  // namespace kontiki::broker
