#include "broker/cluster/health/reported_finding.h"

#include "metadata/names.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::uint64_t kLowDiskPart = 10;  // as in the alert KontikiDiskLow

std::string place_text(const TopicPartition& place) {
  if (place.topic == metadata::kMetadataTopic) return "the metadata";
  return fmt::format("{} [{}]", place.topic, place.partition);
}

}  // namespace

ReportedFinding reported(FindingKind kind, NodeId broker, std::string text, std::string advice) {
  return {std::string(name_of(kind)), severity_of(kind), broker, {}, std::move(text), std::move(advice)};
}

ReportedFinding reported(const Finding& finding, const metadata::Cluster& cluster) {
  ReportedFinding shown = reported(finding.kind, finding.broker, finding.text, finding.advice);
  shown.traits = finding.traits;
  if (!finding.log) return shown;
  if (*finding.log == kMetadataLog)
    shown.partition = {std::string(metadata::kMetadataTopic), 0};
  else if (const auto known = cluster.partition(*finding.log))
    shown.partition = {known->topic->name, known->partition};
  else
    shown.text = fmt::format("group {}: {}", finding.log->value, finding.text);
  return shown;
}

std::string sentence_of(const ReportedFinding& finding) {
  std::string sentence;
  if (const TopicPartition& place = finding.partition; !place.topic.empty())
    sentence = (place.topic == metadata::kMetadataTopic ? "" : "partition ") + place_text(place) + ": ";
  sentence += finding.text;
  for (std::size_t i = 0; i < finding.examples.size(); ++i)
    sentence += (i == 0 ? ", such as " : ", ") + place_text(finding.examples[i]);
  if (finding.more > 0) sentence += fmt::format(" (and {} more of this kind)", finding.more);
  return sentence;
}

void add_finding(std::vector<ReportedFinding>& list, ReportedFinding finding) {
  ReportedFinding* last = nullptr;
  std::size_t of_kind = 0;
  for (ReportedFinding& known : list) {
    if (known.kind != finding.kind) continue;
    if (known.broker == finding.broker && known.partition == finding.partition) return;
    last = &known;
    ++of_kind;
  }
  // `cluster health` takes a silent broker for down unless it is listed as gone. kNodesMax bounds those.
  if (last != nullptr && of_kind >= kFindingsOfKindMax && finding.kind != name_of(FindingKind::kBrokerGone))
    last->more += 1 + finding.more;
  else
    list.push_back(std::move(finding));
}

std::vector<ReportedFinding> worst_first(const std::vector<ReportedFinding>& findings) {
  using enum Severity;
  std::vector<ReportedFinding> sorted;
  for (const Severity severity : {kUnavailable, kDegraded, kWarning, kNote})
    for (const ReportedFinding& finding : findings)
      if (finding.severity == severity) sorted.push_back(finding);
  return sorted;
}

std::optional<ReportedFinding> disk_finding(NodeId broker, const DiskState& disk) {
  constexpr const char* kAdvice = "Delete topics, lower their retention, or enlarge the disk.";
  if (disk.room == multiraft::DiskRoom::kNone && disk.free_bytes > disk.floor_bytes)
    return reported(
        FindingKind::kDiskFull, broker,
        fmt::format("the disk of broker {} refuses writes although it has free space", broker.value),
        "Raise the quota of the broker's user, or free inodes. The broker then goes on by itself.");
  // A broker stops long before it gets here, so another program has taken the room.
  if (disk.room == multiraft::DiskRoom::kNone)
    return reported(
        FindingKind::kDiskFull, broker,
        fmt::format("the disk of broker {} is full, and has no room left for its log", broker.value),
        "Free space outside the data folder, or enlarge the disk. Until then, workers, commits and even "
        "the deletion of a topic may wait, because the broker has to write them.");
  if (disk.room != multiraft::DiskRoom::kEnough)
    return reported(FindingKind::kDiskFull, broker,
                    fmt::format("the disk of broker {} is full, and takes no messages", broker.value),
                    kAdvice);
  if (disk.total_bytes > 0 && disk.free_bytes < disk.floor_bytes + disk.total_bytes / kLowDiskPart)
    return reported(
        FindingKind::kDiskLow, broker,
        fmt::format("the disk of broker {} has less than a tenth left for messages", broker.value), kAdvice);
  return std::nullopt;
}

ReportedFinding keys_finding(NodeId broker, const std::string& issuers) {
  return reported(FindingKind::kNoProviderKeys, broker,
                  fmt::format("broker {} has no keys of {}", broker.value,
                              issuers.empty() ? "an identity provider" : "the identity provider " + issuers),
                  "The provider's tokens cannot log in there. That broker's log says why.");
}

}  // namespace kontiki::broker
