// Controller: this broker's replica of the metadata (log 0), on shard 0. It applies the log to
// every shard's copy of the metadata, carries commands to the leader, and registers this node.
//
// A command is done when this broker has applied an entry with the command's token, wherever it was proposed.
// A client's change then waits for the other brokers (confirmations.h).
// So a lost answer, a change of leader or a retry need no care: the token makes it happen once.
//
// Owned by Broker, used only on shard 0.
#pragma once

#include "base/prng.h"
#include "broker/cluster/access_guard.h"
#include "broker/cluster/confirmations.h"
#include "broker/cluster/peer_call.h"
#include "broker/cluster/placement/metadata_members.h"
#include "broker/cluster/refused_topics.h"
#include "broker/shard/submit.h"
#include "multiraft/node.h"
#include "multiraft/state_machine.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

class Controller final : public multiraft::StateMachine {
 public:
  // Commands under way from this broker; further ones get kBusy.
  static constexpr std::size_t kCommandsMax = 4096;
  static constexpr std::int64_t kRetryUs = 100'000;
  static constexpr std::int64_t kLostUs = 3'000'000;  // not applied so long after it was taken: sent anew

  explicit Controller(ClusterNode& broker);
  ~Controller() override;
  std::string log_name() const override { return "The cluster's metadata (log 0)"; }

  // Before the executors run: the member of the group, made by Shard::create_replica.
  void set_replica(multiraft::Replica* replica) { replica_ = replica; }
  const multiraft::Replica& replica() const { return *replica_; }
  void confirm_lead(multiraft::Replica::Confirmed done) { replica_->confirm_lead(std::move(done)); }
  // Registers `self`, and again whenever that did not work. On shard 0.
  void begin(const metadata::Node& self);
  // Fails everything under way.
  void stop();

  // See ShardContext::submit; `command` carries its token.
  void submit(const metadata::Command& command, std::int64_t timeout_us, SubmitDone done);
  // Another broker carries a command to us.
  CallStatus take(const Slice& command);
  void answer_applied(Index index, CallDone<AppliedCall> done) {
    confirmations_.answer(*replica_, index, std::move(done));
  }
  RefusedTopics& refused_topics() { return refused_topics_; }
  // A node came or went, or a leader was announced: the leader may be reachable now.
  void nodes_changed();
  // The leader looks after this delay whether the members of the group, or their votes, have to change.
  void take_in(std::int64_t delay_us = 0);

  // The broker that leads the group; kNoNode while unknown.
  NodeId leader() const;
  bool registered() const { return registered_; }
  // This broker is drained, the others need its vote still, and a broker that stays can take it.
  bool has_vote_to_hand_over() const;
  bool has_commands_under_way() const { return !waiting_.empty(); }

  // multiraft::StateMachine
  void apply(std::span<const Entry> entries) override;
  void role_changed(const raft::RoleChange& change) override;
  Slice snapshot() const override;
  bool restore(const Slice& snapshot) override;
  bool can_restore(const Slice& snapshot) const override;
  void log_start_moved(const LogStart& start) override;

 private:
  struct Waiting {
    Slice command;
    std::int64_t deadline_us = 0;
    std::int64_t send_us = 0;  // when to send it (again): at once, or when a leader that took it lost it
    SubmitDone done;
    bool needs_confirmation = false;
  };

  void send(const Uuid& token, Waiting& waiting);
  void sent(const Uuid& token, bool taken);
  void resend();
  void complete(const Uuid& token, const SubmitResult& result);
  void arm_retry();
  void register_node();
  void register_later(SubmitError error);
  void node_registered(const SubmitResult& result);
  void open_shards();
  // controller_members.cc
  bool change_members();
  std::vector<VoteCandidate> candidates() const;
  void keep_seeds();
  NodeId member_of(NodeId broker) const;  // of one that answers
  NodeId broker_of(NodeId member) const;
  bool is_joined(const metadata::Node& node) const;
  void tell_node();
  void publish_quorum();

  ClusterNode& broker_;
  multiraft::Replica* replica_ = nullptr;
  Prng prng_;
  std::unordered_map<Uuid, Waiting> waiting_;  // by token; bounded by kCommandsMax
  Confirmations confirmations_;
  AccessGuard access_guard_;
  RefusedTopics refused_topics_;
  env::TimerId retry_timer_ = env::TimerId::kNone;
  std::optional<metadata::RegisterNode> registration_;
  bool registered_ = false;
  bool may_open_ = false;   // the shards wait for nothing but the cluster's id and level, and the AccessGuard
  bool taking_in_ = false;  // a task will look who has joined
  bool knows_brokers_ = false;     // this node: all that are registered
  bool is_keeping_seeds_ = false;  // the command is under way
  MetadataQuorum published_;
  bool stopped_ = false;
};

// Carries a command to the leader of the metadata. The answer says only that it was proposed.
struct ProposeCall {
  static constexpr PeerCall kKind = PeerCall::kPropose;
  using Answer = NoFields;
  Slice command = {};
  static void fields(auto& io, auto& self) { io.rest(self.command); }
  // Every broker must be able to read the log, so a damaged command stays out of it.
  bool is_valid() const { return metadata::decode(command.bytes()).has_value(); }
};
void serve(ShardContext& at, const ProposeCall& call, CallDone<ProposeCall> done);

}  // namespace kontiki::broker
