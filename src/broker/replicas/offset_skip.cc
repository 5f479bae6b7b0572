#include "broker/replicas/offset_skip.h"

#include "base/log.h"
#include "broker/shard/shard_context.h"
#include "model/era.h"
#include "partition/skips.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kOffsetSkipAgainUs = 100'000;
constexpr std::int64_t kOffsetsSkippedAtOnce = 64 * partition::kBatchOffsetsMax;

std::vector<multiraft::Proposal> offset_skip_entries(const PartitionContext& host, Term term, OffsetGap gap) {
  std::vector<multiraft::Proposal> entries;
  const auto add = [&](const partition::Command& command) {
    entries.push_back({.kind = EntryKind::kCommand, .payload = partition::encode(command)});
  };
  if (era_of(term) > 0)
    for (const auto& command : partition::skip_move_numbers(host.partition(), host.id(), term, gap.from))
      add(command);
  // The note comes first, so that the repeat of an interrupted skip finds its end.
  partition::NoteGaps noted;
  noted.gaps.add(gap);
  add(noted);
  for (partition::GapBatch& batch : partition::gap_batches(gap, term))
    entries.push_back({.payload = std::move(batch.bytes), .offset_count = batch.offsets});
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

void OffsetSkip::request(Offset end, Done done) {
  CHECK(!state_->done, "one skip is requested at a time");
  State& state = state_.edit();
  state.end = end;
  state.done = std::move(done);
  propose_in(0);
}

void OffsetSkip::answer(kafka::ErrorCode error) {
  if (!state_->done) return;
  state_.edit().end = Offset(0);
  std::exchange(state_.edit().done, nullptr)(error);
}

bool OffsetSkip::is_in_era_of_old_copy() const {
  return host_.shard().options().accept_old_copy && era_of(host_.led_term()) > 0;
}

bool OffsetSkip::may_be_due() const {
  return is_in_era_of_old_copy() || state_->done;
}

// A leader's log ends in its own term.
bool OffsetSkip::has_applied_all() const {
  return host_.leads() && host_.replica()->term() == host_.led_term() &&
         host_.replica()->core().last_index() == host_.partition().applied();
}

Offset OffsetSkip::end_after_skip() const {
  const partition::Partition& applied = host_.partition();
  const Term term = host_.led_term();
  const Offset end = applied.high_watermark();
  // A mirror's copy fetches the lost messages again, at their old offsets.
  const bool begins_era =
      is_in_era_of_old_copy() && !host_.is_copy() && !partition::has_offsets_of_era(applied, term);
  return std::max(
      {begins_era ? end + offsets_skipped_in(term) : end, state_->end, partition::end_of_gaps(applied)});
}

bool OffsetSkip::advance() {
  if (!has_applied_all()) return false;
  if (end_after_skip() <= host_.partition().high_watermark()) return true;
  propose_in(0);
  return false;
}

// A task of its own, because the log may be applying. If the log has grown meanwhile, its new end starts another task.
void OffsetSkip::propose_in(std::int64_t delay_us) {
  host_.after(delay_us, [this] {
    if (host_.shard().is_stopped() || host_.serves() || !has_applied_all()) return;
    const Offset from = host_.partition().high_watermark();
    const OffsetGap gap{from, std::min(end_after_skip(), from + kOffsetsSkippedAtOnce)};
    if (!gap.is_valid()) return;
    if (!host_.replica()->propose(offset_skip_entries(host_, host_.led_term(), gap)))
      return propose_in(kOffsetSkipAgainUs);
    log(LogLevel::kInfo, "{} skips from offset {} to {}, because clients may remember these offsets.",
        host_.log_name(), gap.from.value, gap.to.value);
  });
}

bool OffsetSkip::note_forced_promotion() {
  return std::exchange(state_.edit().promotion_term, host_.led_term()) != host_.led_term();
}

void OffsetSkip::upkeep() {
  if (!state_->done && !host_.is_copy()) state_.reset();
}

}  // namespace kontiki::broker
