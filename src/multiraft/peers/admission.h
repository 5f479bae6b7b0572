// Admission: decides, by the roster, which process may speak for each broker. That is the registered data folder at its
// registered address. Another folder or address takes the place only while the holder is silent, and keeps it once it
// has registered. See "One folder for each broker" in docs/design/consensus.md.
//
// Owned by Node, used on shard 0. It does nothing while there is no roster: the list of seeds decides then.
#pragma once

#include "model/configuration.h"
#include "multiraft/peers/frame.h"
#include "multiraft/peers/roster.h"
#include "raft/message.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace kontiki::multiraft {

class Node;

// The decisions of one moment. Immutable, so every shard reads it.
struct Admitted {
  SharedRoster roster;
  NodeId self_slot;
  std::map<NodeId, Roster::Member> holders = {};  // by slot; without this broker

  // An empty address stands for any: a seed without a roster names none.
  bool has(NodeId slot, const env::Address& address, const Uuid& folder) const;
  // Why the greeting is refused; empty if it is not.
  std::string objection(const Hello& hello) const;
};

class Admission {
 public:
  // A broker with another folder and another address waits for so long a silence of the registered one. A shorter one
  // may be a restart, and the newcomer may have a wrong --node-id.
  static constexpr std::int64_t kTakeOverUs = 5'000'000;

  explicit Admission(Node& node);
  void start();

  // Both are null while there is no roster.
  const std::shared_ptr<const Admitted>& admitted() const { return admitted_; }
  const SharedRoster& roster() const { return roster_; }
  // This broker's name in the metadata's group.
  NodeId self_slot() const;

  // Requires that it is of this cluster, and newer than the present one.
  void set_roster(SharedRoster roster);
  // The data folder has this roster on its disk.
  void set_durable(const Roster& roster);
  // This broker's replica of the metadata begins anew, empty and in doubt, under the name that the roster gives it.
  // `first` is the configuration of the founding.
  void restart_replica(const Configuration& first);
  // This broker has registered, so it needs NodeOptions::contacts no more.
  void forget_contacts();

  // Whether the roster of another cluster shows that a recovery has left this broker out.
  bool is_abandoned_by(const Roster& other, RosterSource source) const;
  // A greeting was refused. Its sender may be admitted for its next attempt.
  void consider(const Hello& hello);
  // About every heartbeat: forgets brokers that were admitted and left without registering.
  void expire();
  // For each message to this broker's replica of the metadata. False: it is dropped, and raft sends it again.
  bool lets_in(raft::Message& message) const;

 private:
  std::string objection(const Roster::Member& who) const;
  std::shared_ptr<const Admitted> decide() const;
  void publish();
  void call_contacts();
  void release_doubt();

  Node& node_;
  SharedRoster roster_;
  std::map<NodeId, Roster::Member> claims_;  // admitted, and not registered so; by slot; bounded by kNodesMax
  std::shared_ptr<const Admitted> admitted_;
  bool needs_contacts_ = true;
  bool is_durable_ = true;  // the disk has this broker's name, and all retired folders
  bool holds_doubt_ = true;
  std::size_t restarts_ = 0;  // of the replica, that are posted
  std::string last_warning_;
};

}  // namespace kontiki::multiraft
