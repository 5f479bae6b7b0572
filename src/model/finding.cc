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
    {"cannot_reconnect", Severity::kDegraded},
    {"no_provider_keys", Severity::kDegraded},
    {"clients_refused", Severity::kWarning},
    {"name_fails", Severity::kWarning},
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

void Findings::raise(Finding finding) {
  const auto [at, is_new] = all_.try_emplace({finding.kind, finding.broker, finding.log});
  if (!is_new && at->second == finding) return;
  at->second = std::move(finding);
  changed_();
}

void Findings::clear(FindingKind kind, NodeId broker, std::optional<LogId> log) {
  if (all_.erase({kind, broker, log}) > 0) changed_();
}

void Findings::replace(FindingKind kind, std::vector<Finding> findings) {
  std::set<Key> kept;
  for (Finding& finding : findings) {
    CHECK(finding.kind == kind);
    kept.insert({kind, finding.broker, finding.log});
    raise(std::move(finding));
  }
  const auto is_over = [&](const auto& one) { return one.second.kind == kind && !kept.contains(one.first); };
  if (std::erase_if(all_, is_over) > 0) changed_();
}

}  // namespace kontiki
