// Identity: the owner of a data folder. One small file, <dir>/identity, is written once when the folder is
// new and checked at every start. So a folder is never served under another node id, with another number of
// shards (a group's data lies in the shard that its id gives), or, while it has no roster, with another number
// of seeds (which is the number of votes on the metadata). Format: docs/format/identity.md.
#pragma once

#include "base/check.h"
#include "base/prng.h"
#include "base/result.h"
#include "base/uuid.h"
#include "env/disk.h"
#include "env/executor.h"
#include "model/ids.h"
#include "multiraft/options.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

// In the place of the number of seeds: the broker is none of them.
inline constexpr std::uint16_t kJoined = 0xFFFF;
// For claim_folder(): the folder has a roster, so the flags do not matter.
inline constexpr std::uint16_t kAnySeeds = 0;

struct Identity {
  NodeId node_id = kNoNode;
  std::uint16_t shards = 0;
  std::uint16_t seeds = 0;  // 0: the broker has not been part of a cluster yet; or kJoined
  Uuid incarnation = {};
  friend bool operator==(const Identity&, const Identity&) = default;
};

struct IdentityProblem {
  Reason reason;
  std::string message;  // what, where, what to do
};

// None if the folder is new. Of a folder whose identity is damaged or missing only the shards are known, by
// their folders: node_id is kNoNode. kDataMismatch (a newer format), kDiskFailed, kDataNotWritable.
Result<std::optional<Identity>, IdentityProblem> read_identity(env::Disk& disk, const std::string& dir);
// Durable when it returns.
Result<void, IdentityProblem> write_identity(env::Disk& disk, const std::string& dir,
                                             const Identity& identity);

// What a broker has to know of its cluster before it has met anybody.
struct KnownCluster {
  Uuid id = {};  // zero if it has not heard of one yet
  // The other brokers that are no seeds. They may be the only ones that vote on the metadata and can be
  // reached.
  std::vector<multiraft::PeerAddress> joined;
  multiraft::SharedRoster roster = {};  // once the cluster has one, it takes the place of `joined`
  friend bool operator==(const KnownCluster&, const KnownCluster&) = default;
};
// Of a folder; nothing is known if it cannot be read. In a file of its own (<dir>/cluster), which older
// programs leave alone.
KnownCluster read_known_cluster(env::Disk& disk, const std::string& dir);
// The bytes of that file. A roster of another cluster id gets `cluster.id`, and counts as older than any other.
Slice encode_known_cluster(const KnownCluster& cluster);
// Durable when it returns.
Result<void, IdentityProblem> write_known_cluster(env::Disk& disk, const std::string& dir,
                                                  const KnownCluster& cluster);
// `done` on the executor: is it durable?
void write_known_cluster(env::Disk& disk, const std::string& dir, const KnownCluster& cluster,
                         env::Executor& executor, std::move_only_function<void(bool)> done);

// Reads it, or writes it with a new incarnation if the folder is new or its identity is damaged; refuses a
// folder of another node, or with other numbers, than `wanted`, whose incarnation does not matter. The number
// of seeds is only checked: it is written when a cluster has worked with it. But kJoined is written at once:
// who has learned of the metadata without a vote must never pass for one that has kept its votes.
Result<Identity, IdentityProblem> claim_folder(env::Disk& disk, const std::string& dir, Identity wanted,
                                               Prng prng);

}  // namespace kontiki::broker
