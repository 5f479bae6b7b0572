// PartitionHost: the parts for a mirror's copies. It appends the source's entries until the metadata says that the copy is
// promoted. The leader then puts that into the log, and producers wait for it.

#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "model/era.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kPromotionPatienceUs = 5'000'000;
constexpr std::int64_t kPromotionAgainUs = 100'000;

}  // namespace

void PartitionHost::follow_copy_role() {
  const auto ref = shard_.cluster().partition(id_);
  if (!ref || !ref->topic->copy) return;
  const metadata::Copy& copy = *ref->topic->copy;
  copy_role_ = copy.is_promoted               ? CopyRole::kPromoted
               : copy.follows(ref->partition) ? CopyRole::kFollows
                                              : CopyRole::kStopped;
  promote_in(0);
}

// A task of its own, because the log may be applying.
void PartitionHost::promote_in(std::int64_t delay_us) {
  const auto is_due = [](const PartitionHost& host) {
    return host.copy_role_ == CopyRole::kPromoted && host.is_copy() && host.replica_ != nullptr &&
           host.serves();
  };
  if (!is_due(*this) || std::exchange(is_promoting_, true)) return;
  shard_.deadlines().after(delay_us, [&shard = shard_, id = id_, is_due] {
    PartitionHost* host = shard.host(id);
    if (host == nullptr) return;
    host->is_promoting_ = is_due(*host);
    if (host->is_promoting_) host->promote();
  });
}

// The gap stands before the promotion, so no leader takes a write below it, however old its metadata is.
void PartitionHost::promote() {
  CommandDone go_on = [this](kafka::ErrorCode error) {
    is_promoting_ = false;
    promote_in(error == kafka::ErrorCode::kNone ? 0 : kPromotionAgainUs);
  };
  const auto ref = shard_.cluster().partition(id_);
  // A gap at the log's end may be the source's, with lost messages behind it. So each leader makes its own.
  if (ref && ref->topic->copy->is_forced && skip_.note_forced_promotion()) {
    const Offset end = std::max(partition_.log_end_offset(), partition_.copy().source_start());
    return skip_to(end + offsets_skipped_in(kTermOfPromotion), std::move(go_on));
  }
  propose(partition::PromoteCopy{.notes_cut = true}, shard_.clock().monotonic_us() + kPromotionPatienceUs,
          std::move(go_on));
}

bool PartitionHost::is_ready_for_copied(bool is_first) const {
  return has_room() && (!is_first || pending_.empty());
}

bool PartitionHost::propose_copied(std::span<const multiraft::Proposal> entries, ProduceDone done) {
  CHECK(takes_copied() && serves(), "only the leader of a copy appends mirrored batches");
  const Term term = replica_->term();
  const auto first = replica_->propose(entries);
  if (!first) return false;
  for (const multiraft::Proposal& entry : entries) {
    if (entry.kind != EntryKind::kData) continue;
    const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
    partition_.appended(batch, batch.base_offset(), term);
    shard_.queue_events().appended(*this, entry.payload);
  }
  pending_.push_back(
      {*first + (entries.size() - 1), term, partition_.log_end_offset(), -1, {}, std::move(done)});
  return true;
}

}  // namespace kontiki::broker
