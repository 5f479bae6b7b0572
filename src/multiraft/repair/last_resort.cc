#include "multiraft/repair/last_resort.h"

#include "base/log.h"
#include "multiraft/repair/recover_all_advice.h"
#include "storage/repair/recover_advice.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kLeaderlessUs = 20'000'000;
constexpr std::int64_t kLeaderSearchUs = 30'000'000;  // each search looks at all replicas
constexpr std::int64_t kAdviceAgainUs = 600'000'000;

// The seeds of a new cluster wait for each other before their first term.
bool lacks_leader(const Replica& replica) {
  const bool has_begun = replica.term() > Term(0) || replica.id() != kMetadataLog;
  return has_begun && replica.leader() == kNoNode && !replica.state.damaged;
}

bool is_only_voter(const Replica& replica) {
  const std::vector<NodeId>& voters = replica.core().configuration().voters;
  return voters.size() == 1 && voters.front() == replica.core().self();
}

Finding copy_without_vote(NodeId self, LogId id) {
  return {
      .kind = FindingKind::kDamagedCopy,
      .broker = self,
      .log = id,
      .text = fmt::format("the copy on broker {} is damaged or incomplete, and does not vote", self.value),
      .advice = "Kontiki refills it once the sound copies have elected a leader. Check this broker's disk.",
      .traits = {.has_lost_vote = true}};
}

// EntryFetcher raises findings of the same kinds, and ends its own.
void clear_doubt(Findings& findings, NodeId self, LogId id, const std::optional<Finding>& of_only_copy) {
  for (const FindingKind kind : {FindingKind::kLostOffsets, FindingKind::kDamagedCopy}) {
    const auto raised = findings.all().find({kind, self, id});
    if (raised != findings.all().end() &&
        (raised->second == copy_without_vote(self, id) || of_only_copy == raised->second))
      findings.clear(kind, self, id);
  }
}

}  // namespace

void LastResort::began_in_doubt(LogId id, std::string loss) {
  doubted_[id].loss = std::move(loss);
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
    if (replica == nullptr || !replica->core().in_doubt() || replica->leader() != kNoNode) {
      if (doubted.is_raised) clear_doubt(findings_, self, id, doubted.of_only_copy);
      at = doubted_.erase(at);
      continue;
    }
    ++at;
    if (id == kMetadataLog) continue;
    if (!is_only_voter(*replica)) {
      // A replica that starts without data is usually a new one, whose leader comes at once.
      if (doubted.loss.empty() || findings_.all().contains({FindingKind::kDamagedCopy, self, id})) continue;
      doubted.is_raised = true;
      findings_.raise(copy_without_vote(self, id));
    } else if (!std::exchange(doubted.is_raised, true)) {
      doubted.of_only_copy = Finding{
          .kind = FindingKind::kLostOffsets,
          .broker = self,
          .log = id,
          .text = fmt::format("its only copy, on broker {}, is damaged and out of service: {}", self.value,
                              doubted.loss.empty() ? "its offsets may be lost" : doubted.loss),
          .advice = storage::recover_advice(options_.dir),
          .traits = {.has_lost_vote = true, .advises_a_stop = true}};
      findings_.raise(*doubted.of_only_copy);
    }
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
      if (lacks_leader(*replica) && !(doubted_.contains(id) && is_only_voter(*replica)) &&
          (!watched_ || id < watched_->id))
        watched_ = {id, now_us};
  }
  if (!watched_ || now_us - watched_->since_us < kLeaderlessUs) return;
  watched_->since_us = now_us + kAdviceAgainUs;
  const std::string command = storage::recover_command(options_.dir);
  const std::string name = find(watched_->id)->state.machine.log_name();
  if (watched_->id != kMetadataLog)
    return log(
        LogLevel::kWarning,
        "{} has no leader, since most of its replicas are away or damaged. Bring them back if you can. "
        "Otherwise only a recovery helps, with --abandon for brokers that are lost for good. {}",
        name, recover_all_advice(command + " --data DIR ..."));
  log(LogLevel::kWarning,
      "{} has no leader, since most of its voters are away or damaged. Bring them back if you can. If they are lost for "
      "good, make sure that they never start again, and stop the brokers that are left. If this is the only one, "
      "`{} --abandon` shows what would be lost, and `{} --abandon --yes` goes on. Otherwise add the folders or reports "
      "of the other survivors",
      name, command, command);
}

}  // namespace kontiki::multiraft
