// ReportedFinding: a Finding as brokers exchange and show it, with the name of its topic. Pure functions.
#pragma once

#include "broker/cluster/peer_fields.h"
#include "metadata/cluster.h"
#include "model/finding.h"
#include "multiraft/disk_room.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

inline constexpr std::size_t kFindingsOfKindMax = 20;  // in one list; further ones are only counted

template <>
struct FieldsOf<TopicPartition> {
  static void fields(auto& io, auto& self) { io(self.topic, self.partition); }
};

template <>
struct FieldsOf<FindingTraits> {
  static void fields(auto& io, auto& self) {
    io(self.has_lost_vote, self.advises_a_stop, self.stops_partition);
  }
};

// A reader shows a kind that it does not know by its severity and its text.
struct ReportedFinding {
  std::string kind = {};  // name_of(FindingKind)
  Severity severity = Severity::kDegraded;
  NodeId broker = kNoNode;
  TopicPartition partition = {};  // without a topic: it concerns none
  std::string text = {};
  std::string advice = {};
  std::vector<TopicPartition> examples = {};  // if the text counts partitions
  std::uint32_t more = 0;                     // further findings of its kind, for which the list has no room
  // A SettingsStatusCall carries them beside the list. Other calls leave them out.
  FindingTraits traits = {};

  static void fields(auto& io, auto& self) {
    io(self.kind, self.severity, self.broker, self.partition, self.text, self.advice, self.examples,
       self.more);
  }
  bool is_valid() const { return severity <= Severity::kNote; }
  friend bool operator==(const ReportedFinding&, const ReportedFinding&) = default;
};

ReportedFinding reported(FindingKind kind, NodeId broker, std::string text, std::string advice);
ReportedFinding reported(const Finding& finding, const metadata::Cluster& cluster);
// Names the fault and its place, without a capital and a full stop.
std::string sentence_of(const ReportedFinding& finding);
// Appends it, unless the list has one of the same kind, broker and partition. A list that is full counts it.
void add_finding(std::vector<ReportedFinding>& list, ReportedFinding finding);
// Findings of one severity keep their order.
std::vector<ReportedFinding> worst_first(const std::vector<ReportedFinding>& findings);

struct DiskState {
  std::uint64_t total_bytes = 0;  // 0: unknown
  std::uint64_t free_bytes = 0;
  std::uint64_t floor_bytes = 0;
  multiraft::DiskRoom room = multiraft::DiskRoom::kEnough;
};
// None if the disk has room.
std::optional<ReportedFinding> disk_finding(NodeId broker, const DiskState& disk);
// `issuers`: their names, or empty if they are unknown.
ReportedFinding keys_finding(NodeId broker, const std::string& issuers);

}  // namespace kontiki::broker
