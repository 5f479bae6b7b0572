// Roster: the brokers of a cluster and their data folders, as the committed metadata had them at one index. Brokers keep
// it in their folders and send it with each greeting, so it takes the place of --seeds and --join. It exists from
// feature level 7 on. An immutable value; its bytes are in docs/format/peer.md.
#pragma once

#include "base/bytes_io.h"
#include "base/uuid.h"
#include "env/network.h"
#include "model/ids.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace kontiki::multiraft {

struct Roster {
  struct Member {
    NodeId slot;              // its name in the metadata's group: its seed slot, or else its broker id
    NodeId broker = kNoNode;  // kNoNode: no broker has registered for this seed slot
    env::Address address = {};
    Uuid folder = {};
    friend bool operator==(const Member&, const Member&) = default;
  };
  // A data folder that takes part no more.
  struct Retired {
    Uuid folder;
    bool is_removed = false;  // its broker was removed; else another folder has taken its place
    friend bool operator==(const Retired&, const Retired&) = default;
  };

  Uuid cluster_id = {};
  Index index = {};              // of the metadata's log: of two rosters, the higher one counts
  std::uint64_t seeds_hash = 0;  // of the list that founded the cluster
  std::uint16_t seeds = 0;       // the size of that list
  std::vector<Member> members = {};
  std::vector<Retired> retired = {};

  const Member* member(NodeId broker) const;  // null if it is not registered
  bool lists(NodeId broker, const Uuid& folder) const;
  const Retired* retirement(const Uuid& folder) const;
  // The name that this broker has, or gets when it registers at this address.
  NodeId slot_for(NodeId broker, const env::Address& address) const;
  bool has_same_brokers(const Roster& other) const {
    return members == other.members && retired == other.retired;
  }
  friend bool operator==(const Roster&, const Roster&) = default;
};
using SharedRoster = std::shared_ptr<const Roster>;

// How a roster came to this broker.
enum class RosterSource : std::uint8_t {
  kCaller,  // from a broker that has connected to this one
  kCalled,  // from an address to which this broker has connected
};

void write_roster(ByteWriter& out, const Roster& roster);
// Takes hostile bytes. Null if they are no roster.
SharedRoster read_roster(ByteReader& in);

}  // namespace kontiki::multiraft
