#include "broker/cluster/health/finding_reporter.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/health/status_board.h"

#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr RateLimit kLinesOfKind{10'000'000, 100};
constexpr std::int64_t kPublishLaterUs = 100'000;
constexpr std::int64_t kTellStallUs = 1'000'000;

}  // namespace

void FindingReporter::begin() {
  shard_.findings().on_change(
      [this](const Finding& finding, bool is_raised) { changed(finding, is_raised); });
  for (const auto& [key, finding] : shard_.findings().all()) changed(finding, true);
}

void FindingReporter::changed(const Finding& finding, bool is_raised) {
  if (shard_.is_stopped()) return;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (!std::exchange(will_publish_, true))
    shard_.deadlines().after(publications_.allows(now_us) ? 0 : kPublishLaterUs, [this] { publish(); });
  if (finding.kind == FindingKind::kDiskHangs && !tells_stall_) tell_stall();

  if (finding.kind == FindingKind::kClientsRefused) return;  // Refusals writes lines with counts
  if (!lines_.try_emplace(finding.kind, kLinesOfKind).first->second.allows(now_us)) return;
  const std::string what = sentence_of(reported(finding, shard_.cluster()));
  if (!is_raised) return log(LogLevel::kInfo, "This has ended: {}.", what);
  log(severity_of(finding.kind) == Severity::kNote ? LogLevel::kInfo : LogLevel::kWarning, "{}. {}", what,
      finding.advice);
}

void FindingReporter::publish() {
  will_publish_ = false;
  std::vector<StatusBoard::Raised> shown;
  std::size_t of_kind = 0;
  for (const auto& [key, finding] : shard_.findings().all()) {  // sorted by kind
    of_kind = !shown.empty() && shown.back().finding.kind == finding.kind ? of_kind + 1 : 1;
    if (of_kind <= kFindingsOfKindMax)
      shown.push_back({finding});
    else
      ++shown.back().more;
  }
  shard_.to_shard(0, [from = shard_.number(), shown = std::move(shown)](ShardContext& first) mutable {
    first.broker().status_board().set_raised(from, std::move(shown));
  });
}

// Shard 0 answers for the broker, and may be the one that is blocked.
void FindingReporter::tell_stall() {
  tells_stall_ = shard_.raft().stalled_us() > 0;
  if (!tells_stall_) return;
  shard_.deadlines().after(kTellStallUs, [this] { tell_stall(); });
  if (shard_.number() == 0) return;
  for (const NodeId other : shard_.alive())
    if (other != shard_.self() && shard_.raft().reaches(other))
      ask_broker(shard_, other, TellStallCall{shard_.self()}, [](const CallResult<TellStallCall>&) {});
}

}  // namespace kontiki::broker
