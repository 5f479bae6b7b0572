// EntryFetcher: the findings and log lines about damage.
#include "base/check.h"
#include "base/log.h"
#include "model/offset_text.h"
#include "multiraft/loss/contradicted_copy.h"
#include "multiraft/loss_effects.h"
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/repair/recover_all_advice.h"
#include "multiraft/shard_parts.h"
#include "storage/repair/recover_advice.h"
#include "storage/repair/segment_repair.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kRangesOfFinding = 8;
constexpr std::size_t kRangesOfLogLine = 50;

// Such as "offsets 17 to 19, offset 40 and 3 more places".
std::string name_lost(const std::vector<storage::LostEntries>& all, std::size_t ranges_max) {
  std::vector<storage::LostEntries> joined;
  for (const storage::LostEntries& lost : all) {
    if (joined.empty() || joined.back().last + 1 != lost.first) joined.push_back(lost);
    joined.back().last = lost.last;
    joined.back().to = lost.to;
  }
  std::string text;
  for (std::size_t i = 0; i < std::min(joined.size(), ranges_max); ++i) {
    const storage::LostEntries& lost = joined[i];
    if (i != 0) text += ", ";
    if (!lost.has_offsets()) {
      text += fmt::format("entry {} (no message) before offset {}", lost.first.value, lost.from.value);
    } else {
      text += named_offsets(lost.from, lost.to);
    }
  }
  if (joined.size() > ranges_max) text += fmt::format(" and {} more places", joined.size() - ranges_max);
  return text;
}

}  // namespace

void EntryFetcher::report(LogId id) {
  const NodeId self = shard_.options.self;
  const Replica* replica = shard_.find(id);
  if (replica != nullptr && is_contradicted(*replica))
    return shard_.findings.raise(contradicted_copy(self, id, shard_.options.dir));
  const auto repair = repairs_.find(id);
  const bool is_lost = replica != nullptr && repair != repairs_.end() && repair->second.is_lost_for_sure;
  if (is_lost) {
    const auto& lost = repair->second.lost;
    shard_.findings.raise(
        {.kind = FindingKind::kLostOffsets,
         .broker = self,
         .log = id,
         .text = fmt::format("no broker has a sound copy of {}", name_lost(lost, kRangesOfFinding)),
         .advice = advice_for_lost(*replica),
         .traits = {.advises_a_stop = true, .stops_partition = is_stopped_by_loss(*replica)}});
    named_lost_.insert(id);
  } else if (named_lost_.erase(id) != 0) {
    shard_.findings.clear(FindingKind::kLostOffsets, self, id);
  }

  Finding finding{.kind = FindingKind::kDamagedCopy,
                  .broker = self,
                  .log = id,
                  .text = fmt::format("the copy on broker {} is damaged", self.value)};
  if (const auto damage = shard_.store->segment_repair().damage_of(id)) {
    if (!damage->missing.empty()) finding.text += " at " + name_lost(damage->missing, kRangesOfFinding);
    finding.advice =
        is_lost                    ? "No other broker can repair it. Check this broker's disk."
        : !damage->missing.empty() ? "Kontiki fetches the damaged entries from the other replicas. Start "
                                     "those that are down, and check this broker's disk."
        : damage->lacks_room
            ? "The repair needs free space for twice the segment. Free some on this broker's disk."
            : "Kontiki writes the segment anew. Check this broker's disk.";
  } else if (set_aside_.contains(id)) {
    finding.advice =
        "Kontiki refills it if other replicas exist and have a majority. Check this broker's disk.";
    finding.traits.has_lost_vote = true;
  } else if (snapshots_.contains(id)) {
    finding.advice = "Kontiki writes its snapshot anew. Check this broker's disk.";
  } else {
    return shard_.findings.clear(FindingKind::kDamagedCopy, self, id);
  }
  shard_.findings.raise(std::move(finding));
}

bool EntryFetcher::is_stopped_by_loss(const Replica& replica) const {
  const Index next = replica.applied() + 1;
  return std::ranges::count(lost_entries(replica.id()), next, &storage::LostEntries::first) > 0 &&
         !stand_in(replica, next);
}

std::optional<Offset> EntryFetcher::end_of_loss(LogId id, Offset offset) const {
  std::optional<Offset> end;
  for (const storage::LostEntries& lost : lost_entries(id)) {
    const Offset at = end.value_or(offset);
    if (lost.from == at || (lost.from < at && at < lost.to)) end = lost.to;
  }
  return end;
}

std::string EntryFetcher::advice_for_lost(const Replica& replica) const {
  const bool is_stopped = is_stopped_by_loss(replica);
  const bool is_out_of_service = replica.core().in_doubt() && replica.leader() == kNoNode;
  const std::string& dir = shard_.options.dir;
  return fmt::format("{} {}",
                     is_stopped          ? kLossStopsPartition
                     : is_out_of_service ? kLossWithoutLeader
                                         : kLossSparesTheRest,
                     replica.core().configuration().voters.size() > 1
                         ? recover_all_advice(storage::recover_command(dir) + " --data DIR ...")
                         : storage::recover_advice(dir));
}

void EntryFetcher::log_lost(const Replica& replica, const Repair& repair) const {
  // Such a broker can serve nothing, and no other one will come.
  if (replica.id() == kMetadataLog && !shard_.options.listen && replica.applied() < repair.lost.back().last)
    fatal(
        Reason::kDataDamaged,
        fmt::format(
            "The cluster's metadata in {}/shard-0/groups/0 is damaged, and no other broker has it. Nothing was "
            "deleted. {}",
            shard_.options.dir, storage::recover_advice(shard_.options.dir)));
  log(LogLevel::kError, "{}: no broker has a sound copy of {}. {}", replica.state.machine.log_name(),
      name_lost(repair.lost, kRangesOfLogLine), advice_for_lost(replica));
}

void EntryFetcher::report_scrub() {
  const NodeId self = shard_.options.self;
  const storage::ScrubStatus status = shard_.store->scrubber().status();
  if (status.is_late) {
    shard_.findings.raise(
        {.kind = FindingKind::kLateScrub,
         .broker = self,
         .text = fmt::format("broker {} has not verified all of its data within scrub-every", self.value),
         .advice = "The scrub goes on. Raise scrub-bytes-per-second, or lengthen scrub-every."});
  } else {
    shard_.findings.clear(FindingKind::kLateScrub, self);
  }
  if (status.damaged_wal) {
    shard_.findings.raise(
        {.kind = FindingKind::kDamagedCopy,
         .broker = self,
         .text = fmt::format("{} on broker {} is damaged", *status.damaged_wal, self.value),
         .advice = "Kontiki writes its entries anew from memory. Do not stop the broker before that "
                   "ends, and check its disk."});
  } else {
    shard_.findings.clear(FindingKind::kDamagedCopy, self);
  }
}

}  // namespace kontiki::multiraft
