#include "multiraft/last_resort.h"

#include "base/log.h"
#include "storage/recover_advice.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kLeaderlessUs = 20'000'000;
constexpr std::int64_t kLeaderSearchUs = 30'000'000;  // each search looks at all replicas
constexpr std::int64_t kAdviceAgainUs = 600'000'000;

// The seeds of a new cluster wait for each other before their first term.
bool lacks_leader(const Replica& replica) {
  const bool has_begun = replica.term() > Term(0) || replica.id() != kMetadataLog;
  return has_begun && replica.leader() == kNoNode;
}

}  // namespace

void LastResort::began_in_doubt(LogId id, std::string loss) {
  doubted_[id].loss = loss.empty() ? "its offsets may be lost" : std::move(loss);
}

void LastResort::look(std::int64_t now_us) {
  look_at_doubts();
  look_for_leaders(now_us);
}

const Replica* LastResort::find(LogId id) const {
  const auto at = replicas_.find(id);
  return at == replicas_.end() ? nullptr : at->second.get();
}

void LastResort::look_at_doubts() {
  const NodeId self = options_.self;
  for (auto at = doubted_.begin(); at != doubted_.end();) {
    auto& [id, doubted] = *at;
    const Replica* replica = find(id);
    // A leader settles the doubt, also that of a log whose first configuration has only this voter.
    if (replica == nullptr || !replica->core().in_doubt() || replica->leader() != kNoNode ||
        replica->core().configuration().voters != std::vector{replica->core().self()}) {
      if (doubted.is_raised) findings_.clear(FindingKind::kLostOffsets, self, id);
      at = doubted_.erase(at);
      continue;
    }
    if (id != kMetadataLog && !std::exchange(doubted.is_raised, true))
      findings_.raise({.kind = FindingKind::kLostOffsets,
                       .broker = self,
                       .log = id,
                       .text = fmt::format("its only copy, on broker {}, is damaged and out of service: {}",
                                           self.value, doubted.loss),
                       .advice = storage::recover_advice(options_.dir)});
    ++at;
  }
}

void LastResort::look_for_leaders(std::int64_t now_us) {
  const Replica* watched = watched_ ? find(watched_->id) : nullptr;
  if (watched == nullptr || !lacks_leader(*watched)) watched_.reset();
  const Replica* metadata = find(kMetadataLog);
  const bool is_metadata_watched = watched_ && watched_->id == kMetadataLog;
  if (metadata != nullptr && lacks_leader(*metadata) && !is_metadata_watched)
    watched_ = {kMetadataLog, now_us};
  if (!watched_ && now_us >= next_search_us_) {
    next_search_us_ = now_us + kLeaderSearchUs;
    for (const auto& [id, replica] : replicas_)
      if (lacks_leader(*replica) && !doubted_.contains(id) && (!watched_ || id < watched_->id))
        watched_ = {id, now_us};
  }
  if (!watched_ || now_us - watched_->since_us < kLeaderlessUs) return;
  watched_->since_us = now_us + kAdviceAgainUs;
  const std::string command = storage::recover_command(options_.dir);
  const std::string name = find(watched_->id)->state.machine.log_name();
  if (watched_->id != kMetadataLog)
    return log(
        LogLevel::kWarning,
        "{} has no leader, since most of its replicas are away or damaged. Bring them back if you can. If they "
        "are lost for good, stop all brokers: `{}` shows what would be lost. Give it the folders or reports of "
        "all surviving brokers",
        name, command);
  log(LogLevel::kWarning,
      "{} has no leader, since most of its voters are away or damaged. Bring them back if you can. If they are lost for "
      "good, make sure that they never start again, and stop the brokers that are left. If this is the only one, "
      "`{} --abandon` shows what would be lost, and `{} --abandon --yes` goes on. Otherwise add the folders or reports "
      "of the other survivors",
      name, command, command);
}

}  // namespace kontiki::multiraft
