// PartitionReader: the fetches that a follower answers (docs/design/paths.md).

#include "broker/replicas/partition_reader.h"
#include "broker/replicas/rack_notes.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kUnreadableFollowerUs = 10'000'000;  // for so long the leader keeps the consumers

}  // namespace

bool PartitionReader::can_serve_as_follower() const {
  if (replica() == nullptr || !replica()->follows_whole() || shard().rack_consumers().is_leaving())
    return false;
  // The leader's list leaves out learners, and replicas that are behind or held back for their disk.
  const multiraft::Leadership* known = shard().leaders().find(host_.id());
  if (known == nullptr || known->term != replica()->term() || known->leader != replica()->leader())
    return false;
  if (!std::ranges::binary_search(known->in_sync, shard().self())) return false;
  return rare_ == nullptr || rare_->rack_notes == nullptr ||
         rare_->rack_notes->readable_from_us <= shard().clock().monotonic_us();
}

std::optional<FetchAnswer> PartitionReader::fetch_as_follower(const kafka::FetchRequest::Partition& want,
                                                              std::int8_t isolation_level,
                                                              const FetchLimits& limits) {
  // Each replica cuts its own log, so the leader may still have records below this one's start.
  const Offset offset(want.fetch_offset);
  if (offset < partition_log().local_start() || (offset <= state().high_watermark() && diverges(want)))
    return std::nullopt;

  FetchAnswer answer;
  answer.from_follower = true;
  answer.data.partition_index = want.partition;
  answer.data.aborted_transactions.reset();
  tell_watermarks(isolation_level, answer.data);
  // The fetch waits for the log to grow. If it ends before that, the leader judges the offset.
  if (offset > replica()->next_offset()) answer.data.preferred_read_replica = replica()->leader().value;
  read(want, isolation_level, limits, answer);
  if (answer.data.error_code == kafka::ErrorCode::kNone) return answer;
  rack_notes().readable_from_us = shard().clock().monotonic_us() + kUnreadableFollowerUs;
  return std::nullopt;
}

}  // namespace kontiki::broker
