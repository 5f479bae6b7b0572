// PartitionHost: a leader that runs with --accept-old-copy skips offsets before it serves in a new era. See docs/design/eras.md.

#include "base/log.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"
#include "model/era.h"
#include "partition/skips.h"

#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kOffsetSkipAgainUs = 100'000;

bool leads_log_ending_in(const PartitionHost& host, const EntryHeader& last) {
  return host.leads() && host.replica()->term() == last.term &&
         host.replica()->core().last_index() == last.index;
}

std::vector<multiraft::Proposal> offset_skip_entries(const PartitionHost& host, Term term, OffsetGap gap) {
  const std::uint32_t level = host.shard().cluster().level();
  std::vector<multiraft::Proposal> entries;
  const auto add = [&](const partition::Command& command) {
    entries.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(command)});
  };
  if (level >= metadata::kLevelOfShareGroups)
    for (const auto& command : partition::skip_move_numbers(host.partition(), host.id(), term, gap.from))
      add(command);
  for (partition::GapBatch& batch : partition::gap_batches(gap, term))
    entries.push_back({.payload = std::move(batch.bytes), .offset_count = batch.offsets});
  partition::NoteGaps noted;
  noted.gaps.add(gap);
  if (level >= metadata::kLevelOfNotedGaps) add(noted);
  if (level < metadata::kLevelOfQueues) return entries;
  // A group without room finishes the gap when its workers come to it.
  share::Groups groups = host.partition().share_groups();
  const share::Part finished{.first = gap.from, .last = gap.to - 1, .state = share::State::kFinished};
  for (const auto& [group, window] : host.partition().share_groups().windows()) {
    const share::Change change{.group = group, .start = {}, .lock = {}, .parts = {finished}};
    if (!groups.has_room_for(change.parts)) break;
    groups.apply(change);
    add(change);
  }
  return entries;
}

// A task of its own, because the log may be applying. If the log has grown meanwhile, its new end starts another task.
void propose_offset_skip(ShardContext& shard, LogId id, const EntryHeader& last, std::int64_t delay_us) {
  shard.deadlines().after(delay_us, [&shard, id, last] {
    const PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(id);
    if (host == nullptr || !leads_log_ending_in(*host, last)) return;
    const OffsetGap gap{last.next_offset(), last.next_offset() + offsets_skipped_in(last.term)};
    if (!host->replica()->propose(offset_skip_entries(*host, last.term, gap)))
      return propose_offset_skip(shard, id, last, kOffsetSkipAgainUs);
    log(LogLevel::kInfo, "{} may be an old copy, so it skips from offset {} to {}.", host->log_name(),
        gap.from.value, gap.to.value);
  });
}

}  // namespace

bool PartitionHost::may_need_skip() const {
  return shard_.options().accept_old_copy && era_of(led_term_) > 0;
}

void PartitionHost::serve_or_skip(const EntryHeader& applied) {
  if (applied.term != led_term_ || !leads_log_ending_in(*this, applied)) return;
  // A mirror's copy fetches the lost messages again, at their old offsets.
  if (is_copy() || partition::has_offsets_of_era(partition_, led_term_))
    partition_.become_leader(led_term_);
  else
    propose_offset_skip(shard_, id_, applied, 0);
}

}  // namespace kontiki::broker
