// The peer calls by which a broker reports its state.
#pragma once

#include "broker/cluster/health/reported_finding.h"
#include "broker/cluster/peer_call.h"
#include "multiraft/disk_room.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

struct BrokerStatus {
  std::uint64_t disk_bytes = 0;   // of the data folder's file system; 0: unknown
  std::uint64_t free_bytes = 0;   // that the broker may use
  std::uint64_t floor_bytes = 0;  // with less that is free, it takes no messages
  multiraft::DiskRoom room = multiraft::DiskRoom::kEnough;
  std::int64_t stalled_ms = 0;       // a shard or a flush has been stuck for so long; 0 below five seconds
  std::int64_t running_ms = 0;       // since the start of the process
  std::vector<NodeId> hears = {};    // sorted, with itself
  std::vector<NodeId> reaches = {};  // of these: its own link to them stands, too
  std::vector<ReportedFinding> findings = {};

  static void fields(auto& io, auto& self) {
    io(self.disk_bytes, self.free_bytes, self.floor_bytes, self.room, self.stalled_ms, self.running_ms,
       self.hears, self.reaches, self.findings);
  }
  bool is_valid() const { return room <= multiraft::DiskRoom::kNone; }
  friend bool operator==(const BrokerStatus&, const BrokerStatus&) = default;
};

// Only a broker of 0.7.0 sends it, while it catches up on the metadata.
struct StatusCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kStatus;
  using Answer = BrokerStatus;
};
void serve(ShardContext& at, StatusCall call, CallDone<StatusCall> done);

// A setting that all brokers must share, as one of them has it. See shared_settings.h.
struct SharedSetting {
  std::string name = {};
  std::string value = {};
  static void fields(auto& io, auto& self) { io(self.name, self.value); }
  friend bool operator==(const SharedSetting&, const SharedSetting&) = default;
};

// The StatusBoard asks this in each round.
struct SettingsStatusCall {
  static constexpr PeerCall kKind = PeerCall::kSettingsStatus;
  struct Answer {
    BrokerStatus status = {};
    std::uint32_t checksum = 0;
    // The list is empty if the caller knows its checksum.
    std::vector<SharedSetting> settings = {};
    // See finding_traits.h.
    std::vector<FindingTraits> traits = {};
    static void fields(auto& io, auto& self) {
      io(self.status, self.checksum, self.settings);
      if (io.has_more(!self.traits.empty())) io(self.traits);
    }
    friend bool operator==(const Answer&, const Answer&) = default;
  };
  // It is 0 if the caller knows no settings of the broker.
  std::uint32_t known_checksum = 0;
  static void fields(auto& io, auto& self) { io(self.known_checksum); }
};
void serve(ShardContext& at, SettingsStatusCall call, CallDone<SettingsStatusCall> done);

// A flush or a shard of broker `node` is stuck.
struct TellStallCall {
  static constexpr PeerCall kKind = PeerCall::kTellStall;
  static constexpr bool kIsForAnyShard = true;
  using Answer = NoFields;
  NodeId node = {};
  static void fields(auto& io, auto& self) { io(self.node); }
};
void serve(ShardContext& at, TellStallCall call, CallDone<TellStallCall> done);

struct ReplicaSizesCall {
  static constexpr PeerCall kKind = PeerCall::kReplicaSizes;
  static constexpr std::size_t kLogsMax = 4096;
  using Answer = std::vector<std::int64_t>;  // bytes, for each of `logs`; -1: the broker has no such replica
  std::vector<LogId> logs = {};
  static void fields(auto& io, auto& self) { io(self.logs); }
  bool is_valid() const { return logs.size() <= kLogsMax; }
};
void serve(ShardContext& at, ReplicaSizesCall call, CallDone<ReplicaSizesCall> done);

// Asks a broker for the sizes of any number of its replicas, in one call after the other. `done` runs once on `home`,
// with nothing if a call fails.
using ReplicaSizesDone = std::move_only_function<void(std::optional<ReplicaSizesCall::Answer>)>;
void ask_replica_sizes(ShardContext& home, NodeId broker, std::vector<LogId> logs, ReplicaSizesDone done);

}  // namespace kontiki::broker
