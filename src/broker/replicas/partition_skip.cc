// PartitionHost: a leader skips offsets after a start from an old copy, for a restore, and before a forced promotion.
// See docs/design/eras.md.

#include "base/log.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"
#include "model/era.h"
#include "partition/skips.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kOffsetSkipAgainUs = 100'000;
constexpr std::int64_t kOffsetsSkippedAtOnce = 64 * partition::kBatchOffsetsMax;

std::vector<multiraft::Proposal> offset_skip_entries(const PartitionHost& host, Term term, OffsetGap gap) {
  const std::uint32_t level = host.shard().cluster().level();
  std::vector<multiraft::Proposal> entries;
  const auto add = [&](const partition::Command& command) {
    entries.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(command)});
  };
  if (level >= metadata::kLevelOfShareGroups && era_of(term) > 0)
    for (const auto& command : partition::skip_move_numbers(host.partition(), host.id(), term, gap.from))
      add(command);
  // The note comes first, so that the repeat of an interrupted skip finds its end.
  partition::NoteGaps noted;
  noted.gaps.add(gap);
  if (level >= metadata::kLevelOfNotedGaps) add(noted);
  for (partition::GapBatch& batch : partition::gap_batches(gap, term))
    entries.push_back({.payload = std::move(batch.bytes), .offset_count = batch.offsets});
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

}  // namespace

void PartitionHost::skip_to(Offset end, CommandDone done) {
  CHECK(serves() && end > partition_.log_end_offset(), "only a leader skips, and only forward");
  shard_.queue_events().lead_ended(*this);
  partition_.step_down();
  fail_all(kafka::ErrorCode::kNotLeaderOrFollower);
  Rare& rare = rare_.edit();
  rare.plain_from = share::kOffsetMax;
  rare.skips_to = end;
  rare.skipped = std::move(done);
  propose_skip_in(0);
}

bool PartitionHost::is_in_era_of_old_copy() const {
  return shard_.options().accept_old_copy && era_of(led_term_) > 0;
}

bool PartitionHost::may_need_skip() const {
  return is_in_era_of_old_copy() || rare_->skipped;
}

// A leader's log ends in its own term.
bool PartitionHost::has_applied_all() const {
  return leads() && replica_->term() == led_term_ && replica_->core().last_index() == partition_.applied();
}

Offset PartitionHost::end_after_skip() const {
  const Offset end = partition_.high_watermark();
  // A mirror's copy fetches the lost messages again, at their old offsets.
  const bool begins_era =
      is_in_era_of_old_copy() && !is_copy() && !partition::has_offsets_of_era(partition_, led_term_);
  return std::max({begins_era ? end + offsets_skipped_in(led_term_) : end, rare_->skips_to,
                   partition::end_of_gaps(partition_)});
}

void PartitionHost::serve_or_skip() {
  if (!has_applied_all()) return;
  if (end_after_skip() > partition_.high_watermark()) return propose_skip_in(0);
  partition_.become_leader(led_term_);
  end_skip(kafka::ErrorCode::kNone);
}

// A task of its own, because the log may be applying. If the log has grown meanwhile, its new end starts another task.
void PartitionHost::propose_skip_in(std::int64_t delay_us) {
  shard_.deadlines().after(delay_us, [&shard = shard_, id = id_] {
    PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(id);
    if (host == nullptr || host->serves() || !host->has_applied_all()) return;
    const Offset from = host->partition_.high_watermark();
    const OffsetGap gap{from, std::min(host->end_after_skip(), from + kOffsetsSkippedAtOnce)};
    if (!gap.is_valid()) return;
    if (!host->replica_->propose(offset_skip_entries(*host, host->led_term_, gap)))
      return host->propose_skip_in(kOffsetSkipAgainUs);
    log(LogLevel::kInfo, "{} skips from offset {} to {}, because clients may remember these offsets.",
        host->log_name(), gap.from.value, gap.to.value);
  });
}

void PartitionHost::end_skip(kafka::ErrorCode error) {
  if (!rare_->skipped) return;
  rare_.edit().skips_to = Offset(0);
  std::exchange(rare_.edit().skipped, nullptr)(error);
}

}  // namespace kontiki::broker
