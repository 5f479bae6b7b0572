#include "model/finding.h"

#include "base/check.h"

#include <array>
#include <set>
#include <utility>

namespace kontiki {
namespace {

struct FindingRow {
  std::string_view name;
  Severity severity;
};

// By FindingKind.
constexpr auto kFindingRows = std::to_array<FindingRow>({
    {"broker_down", Severity::kDegraded},
    {"broker_gone", Severity::kNote},
    {"no_majority", Severity::kUnavailable},
    {"no_leader", Severity::kUnavailable},
    {"replica_behind", Severity::kDegraded},
    {"disk_full", Severity::kDegraded},
    {"disk_low", Severity::kWarning},
    {"disk_hangs", Severity::kDegraded},
    {"damaged_copy", Severity::kDegraded},
    {"lost_offsets", Severity::kUnavailable},
    {"late_scrub", Severity::kWarning},
    {"stuck_healing", Severity::kDegraded},
    {"cut_link", Severity::kDegraded},
    {"slow_link", Severity::kDegraded},
    {"sick_leader", Severity::kDegraded},
    {"wrong_clock", Severity::kDegraded},
    {"certificate_expires", Severity::kWarning},
    {"cannot_reconnect", Severity::kWarning},
    {"no_provider_keys", Severity::kDegraded},
    {"clients_refused", Severity::kWarning},
    {"certificate_expired", Severity::kDegraded},
    {"no_room", Severity::kUnavailable},
    {"zone_risk", Severity::kWarning},
    {"stopped_mirror", Severity::kWarning},
    {"state_high", Severity::kWarning},
    {"state_full", Severity::kDegraded},
    {"newest_backup", Severity::kNote},
    {"backup_fails", Severity::kWarning},
    {"backup_late", Severity::kDegraded},
    {"mixed_copies", Severity::kDegraded},
    {"bucket_fails", Severity::kDegraded},
    {"wrong_bucket", Severity::kDegraded},
    {"missing_object", Severity::kDegraded},
    {"too_many_objects", Severity::kDegraded},
    {"not_compacted", Severity::kWarning},
    {"different_settings", Severity::kWarning},
    {"left_out_objects", Severity::kWarning},
    {"unfinished_restore", Severity::kDegraded},
    {"split_keys", Severity::kWarning},
    {"few_replicas", Severity::kDegraded},
    {"children_held_up", Severity::kDegraded},
});
static_assert(kFindingRows.size() == kFindingKinds);

}  // namespace

std::string_view name_of(FindingKind kind) {
  return kFindingRows.at(std::to_underlying(kind)).name;
}

std::string_view name_of(Severity severity) {
  constexpr auto kNames = std::to_array<std::string_view>({"unavailable", "degraded", "warning", "note"});
  return kNames.at(std::to_underlying(severity));
}

Severity severity_of(FindingKind kind) {
  return kFindingRows.at(std::to_underlying(kind)).severity;
}

Finding hanging_disk(NodeId broker) {
  return {
      FindingKind::kDiskHangs,
      broker,
      {},
      "the disk of broker " + std::to_string(broker.value) +
          " hangs: a file operation or a shard has been stuck for 5 s",
      "After 10 s, other brokers lead its partitions. Check the disk and the kernel's log. The broker goes on when "
      "the disk does."};
}

void Findings::raise(Finding finding) {
  const auto [at, is_new] = all_.try_emplace({finding.kind, finding.broker, finding.log});
  if (!is_new && at->second == finding) return;
  at->second = std::move(finding);
  changed_(at->second, true);
}

void Findings::clear(FindingKind kind, NodeId broker, std::optional<LogId> log) {
  if (const auto ended = all_.extract({kind, broker, log}); !ended.empty()) changed_(ended.mapped(), false);
}

void Findings::clear_replica(NodeId broker, LogId log) {
  for (std::size_t kind = 0; kind < kFindingKinds && !all_.empty(); ++kind)
    for (const NodeId named : {broker, kNoNode}) clear(static_cast<FindingKind>(kind), named, log);
}

void Findings::replace(FindingKind kind, std::vector<Finding> findings) {
  std::set<Key> kept;
  for (Finding& finding : findings) {
    CHECK(finding.kind == kind);
    kept.insert({kind, finding.broker, finding.log});
    raise(std::move(finding));
  }
  std::vector<Key> ended;
  for (const auto& [key, finding] : all_)
    if (finding.kind == kind && !kept.contains(key)) ended.push_back(key);
  for (const auto& [its_kind, broker, log] : ended) clear(its_kind, broker, log);
}

}  // namespace kontiki
