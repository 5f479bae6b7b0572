// Plan: what a seed decides before the run begins: the shape of the cluster, its sizes, the workload, and
// which kinds of faults are on and how strong (swarm testing: a run with few kinds of faults, turned up,
// finds other bugs than one with a little of everything). A value.
#pragma once

#include "multiraft/options.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::sim {

// The fault table: name, and whether seeds may draw it. A class whose counterpart in the product is missing
// has its flag off.
#define KONTIKI_SIM_FAULTS(F)              \
  F(kCrash, "crash", true)                 \
  F(kPowerLoss, "power-loss", true)        \
  F(kPowerLossAll, "power-loss-all", true) \
  F(kStop, "clean-stop", true)             \
  F(kPause, "pause", true)                 \
  F(kCut, "cut", true)                     \
  F(kCutOneWay, "cut-one-way", true)       \
  F(kIsolate, "isolate", true)             \
  F(kSplit, "split", true)                 \
  F(kFlap, "flap", true)                   \
  F(kBreak, "break-connections", true)     \
  F(kSlowLink, "slow-link", true)          \
  F(kSlowDisk, "slow-disk", true)          \
  F(kStalledDisk, "stalled-disk", true)    \
  F(kSyncError, "fsync-error", true)       \
  F(kWriteError, "write-error", true)      \
  F(kReadError, "read-error", true)        \
  F(kDiskFull, "disk-full", true)          \
  F(kClockJump, "clock-jump", true)        \
  F(kClockDrift, "clock-drift", true)      \
  F(kTransfer, "leader-transfer", true)    \
  F(kReassign, "reassign", true)           \
  F(kDamage, "damage", true)               \
  F(kReplaceDisk, "replace-disk", true)    \
  F(kRot, "rot", true)                     \
  F(kLostName, "lost-name", true)          \
  F(kClockAtStart, "clock-at-start", true) \
  F(kOtherFlags, "other-flags", true)      \
  F(kTwin, "twin", true)                   \
  F(kDeath, "death", true)                 \
  F(kOldCopy, "old-copy", true)            \
  F(kBandwidth, "bandwidth", true)         \
  F(kLargePackets, "large-packets", true)  \
  F(kClockStep, "clock-step", true)        \
  F(kLasting, "lasting-fault", true)       \
  F(kDiskStaysFull, "disk-stays-full", true)

enum class FaultKind : std::uint8_t {
#define KONTIKI_SIM_FAULT(id, name, on) id,
  KONTIKI_SIM_FAULTS(KONTIKI_SIM_FAULT)
#undef KONTIKI_SIM_FAULT
};
#define KONTIKI_SIM_FAULT(id, name, on) +1
inline constexpr std::size_t kFaultKinds = 0 KONTIKI_SIM_FAULTS(KONTIKI_SIM_FAULT);
#undef KONTIKI_SIM_FAULT
const char* name_of(FaultKind kind);

inline constexpr std::int64_t kLongRetentionMs = 86'400'000;  // longer than any run

struct TopicPlan {
  std::string name;
  std::int32_t partitions = 1;
  std::size_t replication = 1;
  std::int64_t segment_bytes = 0;
  std::int64_t retention_bytes = -1;
  std::int64_t retention_ms = -1;
  bool log_append_time = false;
  bool compacted = false;
  bool forgets() const {
    return retention_bytes >= 0 || (retention_ms >= 0 && retention_ms < kLongRetentionMs);
  }
};

// A topic that only share groups read. Its records may have a ttl, and it gets one more partition during the run.
struct JobsPlan {
  bool keeps_unfinished = true;
  std::string retention;  // the setting that lets records expire at once
};

struct Plan {
  std::uint64_t seed = 1;
  std::size_t nodes = 3;
  std::size_t seeds = 3;  // the first so many; the others join them
  std::size_t shards = 1;
  std::size_t racks = 0;            // of the brokers; then each consumer names one
  multiraft::NodeOptions node;      // sizes and timing
  std::vector<TopicPlan> topics;    // if one is compacted, it is the last
  std::size_t compaction_keys = 0;  // that are known at once, per shard
  std::size_t producers = 3;
  std::size_t keyed_producers = 0;  // of the topic that is compacted
  std::size_t consumers = 2;
  std::size_t admins = 1;
  std::uint64_t admin_partitions_max = 3;  // of the topics that they create
  std::size_t groups = 0;                  // of consumers
  std::size_t members = 0;                 // of each
  std::size_t deleters = 0;                // only with a topic that forgets
  std::size_t transactors = 0;
  std::int16_t first_transaction_epoch = 0;
  std::size_t share_groups = 0;   // that read the topics that are not compacted
  std::size_t share_members = 0;  // of each
  bool moves = false;  // share groups have back-off and dead letters, and a producer delays records
  std::optional<JobsPlan> jobs;
  bool has_queue = false;  // only with jobs: the share groups also read an ordered queue with delayed jobs
  bool scatters = false;   // after the faults, jobs wait all over a queue: see run_scatter.cc
  // The run has a PipelineRunner. That needs share groups, and no old brokers.
  bool has_pipelines = false;
  // The run has the topics of a RetentionLoad.
  bool changes_retention = false;
  // So many brokers offer the level of the release before until a fault restarts them. The level then rises under load.
  std::size_t old_brokers = 0;
  std::int64_t pause_us = 50'000;  // of producers
  std::int64_t safety_us = 60'000'000;
  std::int64_t heal_after_ms = 0;  // while the faults strike; 0: the default, which no run reaches
  // Mean time between two faults of a kind; 0: the kind is off.
  std::array<std::int64_t, kFaultKinds> every_us{};
  std::int64_t scrub_every_ms = 0;
  std::size_t replication_min = 1;  // also of topics that admins create
  // As many nodes as this may be down, paused or cut off at once by faults of one node. Never more than all.
  std::size_t ill_max = 1;

  std::string text() const;
  // Turns a kind of fault on (mean time between two, in seconds) or off (0), whatever the seed has drawn.
  // False if there is no such kind.
  bool set_fault(std::string_view name, std::int64_t every_s);
  bool has(FaultKind kind) const { return every_us[static_cast<std::size_t>(kind)] > 0; }
  bool has_damage() const { return has(FaultKind::kDamage) || has(FaultKind::kRot); }
  // After the last change of the faults: what data damage takes away must stand on two other nodes.
  void settle();
  // Brokers that vote on the metadata, once the cluster stands.
  std::size_t votes() const {
    if (racks == 3 && seeds == 4) return 3;  // one rack would have half of four votes
    return nodes < 3 ? seeds : std::max<std::size_t>(seeds, 3);
  }
  bool are_clocks_right() const {
    return !has(FaultKind::kClockJump) && !has(FaultKind::kClockDrift) && !has(FaultKind::kClockStep);
  }
  std::size_t share_clients() const { return share_groups * share_members; }
  std::size_t plain_topics() const { return topics.size() - (topics.back().compacted ? 1 : 0); }
};

Plan draw_plan(std::uint64_t seed);

}  // namespace kontiki::sim
