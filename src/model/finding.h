// Findings: what is wrong now, as the part that has noticed it describes it. A finding that is raised appears in the log,
// `kontiki cluster health`, the console, the metric kontiki_findings and its alert. See docs/design/health.md.
//
// Each shard has its own Findings, and uses it on its executor only.
#pragma once

#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace kontiki {

// Each has a row in finding.cc, with the name by which brokers, metrics and JSON call it.
enum class FindingKind : std::uint8_t {
  kBrokerDown = 0,
  kBrokerGone = 1,  // a dead broker that holds no replica and no vote; it no longer counts as down
  kNoMajority = 2,
  kNoLeader = 3,
  kReplicaBehind = 4,
  kDiskFull = 5,
  kDiskLow = 6,
  kDiskHangs = 7,
  kDamagedCopy = 8,
  kLostOffsets = 9,
  kLateScrub = 10,
  kStuckHealing = 11,
  kCutLink = 12,
  kSlowLink = 13,
  kSickLeader = 14,
  kWrongClock = 15,
  kCertificateExpires = 16,
  kCannotReconnect = 17,
  kNoProviderKeys = 18,
  kClientsRefused = 19,
  kCertificateExpired = 20,
  kNoRoom = 21,    // a partition takes no messages
  kZoneRisk = 22,  // the loss of one rack would stop a partition or the metadata
  kStoppedMirror = 23,
  kStateHigh = 24,  // of state.memory.bytes
  kStateFull = 25,
  kNewestBackup = 26,
  kBackupFails = 27,
  kBackupLate = 28,
  kMixedCopies = 29,  // the data folders are copies of different moments
  kBucketFails = 30,
  kWrongBucket = 31,
  kMissingObject = 32,
  kTooManyObjects = 33,
  kNotCompacted = 34,
  kDifferentSettings = 35,
  kLeftOutObjects = 36,
  kUnfinishedRestore = 37,
  kSplitKeys = 38,
  kFewReplicas = 39,
  kChildrenHeldUp = 40,
};
inline constexpr std::size_t kFindingKinds = 41;

// From bad to harmless. Only the first two fail `kontiki cluster health`.
enum class Severity : std::uint8_t { kUnavailable = 0, kDegraded = 1, kWarning = 2, kNote = 3 };

std::string_view name_of(FindingKind kind);  // such as "damaged_copy"
std::string_view name_of(Severity severity);
Severity severity_of(FindingKind kind);

// What the health check must know about a finding beyond its kind.
struct FindingTraits {
  // The broker's copy of the partition does not vote.
  bool has_lost_vote = false;
  // The advice has the operator stop a broker.
  bool advises_a_stop = false;
  // The partition stops at its lost offsets.
  bool stops_partition = false;

  friend bool operator==(const FindingTraits&, const FindingTraits&) = default;
};

struct Finding {
  FindingKind kind = {};
  NodeId broker = kNoNode;        // the broker that has the fault, if one has it
  std::optional<LogId> log = {};  // the partition, or the metadata
  // A clause without a full stop, such as "the copy on broker 2 is damaged at offset 17". Readers see the topic and the
  // partition before it.
  std::string text = {};
  std::string advice = {};  // whole sentences: what Kontiki does by itself, and what the operator must do
  FindingTraits traits = {};

  friend bool operator==(const Finding&, const Finding&) = default;
};

Finding hanging_disk(NodeId broker);

class Findings {
 public:
  using Key = std::tuple<FindingKind, NodeId, std::optional<LogId>>;

  // Replaces the finding with the same kind, broker and log. A repeat costs a lookup.
  void raise(Finding finding);
  void clear(FindingKind kind, NodeId broker, std::optional<LogId> log = {});
  // The broker has no replica of the log any more.
  void clear_replica(NodeId broker, LogId log);
  // For a part that works out all findings of a kind in each round. Requires that all have this kind.
  void replace(FindingKind kind, std::vector<Finding> findings);

  const std::map<Key, Finding>& all() const { return all_; }
  // `changed` runs inside each call that changes something. It must not change the findings.
  using Changed = std::function<void(const Finding& finding, bool is_raised)>;
  void on_change(Changed changed) { changed_ = std::move(changed); }

 private:
  std::map<Key, Finding> all_;  // bounded by the kinds, brokers and logs
  Changed changed_ = [](const Finding&, bool) {};
};

}  // namespace kontiki
