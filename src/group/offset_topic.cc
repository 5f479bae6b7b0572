#include "group/offset_topic.h"

#include "base/check.h"
#include "base/limits.h"
#include "group/reconcile.h"

#include <algorithm>
#include <utility>

namespace kontiki::group {
namespace {

// Each entry of the raft log has room for the whole state and for a change of all of it. So a log never reaches the
// place of a later entry.
constexpr std::int64_t kOffsetsPerEntry = std::int64_t{1} << 21;
static_assert(2 *
                  (limits::kCoordinatorBytesMax + limits::kCoordinatorReserveBytes +
                   OffsetTopic::kDeletionBytesMax) /
                  sizeof(Offsets::value_type) <
              kOffsetsPerEntry);
// A raft log that goes back in time skips about 2^19 terms or more (model/era.h), which outweighs 2^28 lost entries.
constexpr std::int64_t kOffsetsPerTerm = std::int64_t{1} << 30;

// Kafka writes a group when its rebalance has ended.
bool is_settled(const Group& group) {
  if (group.state != State::kStable) return group.state == State::kEmpty;
  return std::ranges::all_of(group.consumers, [&](const auto& consumer) {
    return consumer.second.epoch == kAwayEpoch || is_reconciled(consumer.second, group.generation);
  });
}

}  // namespace

Offset OffsetTopic::present_place() const {
  return Offset(static_cast<std::int64_t>(groups_.started_term().value) * kOffsetsPerTerm +
                static_cast<std::int64_t>(groups_.applied().value) * kOffsetsPerEntry);
}

// ---- changes --------------------------------------------------------------------------------------------

void OffsetTopic::apply(const Entry& entry, std::int64_t wall_ms) {
  wall_ms_ = wall_ms;
  groups_.apply(entry, this);
}

void OffsetTopic::restored() {
  close();
  deletions_known_from_ = present_place();
}

void OffsetTopic::committed(const std::string& group, const TopicPartition& partition, const Committed& now) {
  if (log_ != nullptr)
    log_->append({group, partition.topic, partition.partition}, offset_value(now), now.commit_ms);
}

void OffsetTopic::members_changed(const std::string& name, const Group& group) {
  if (log_ != nullptr && is_settled(group)) append_group(name, group);
}

// A group that only keeps offsets has no record of its own. A share group has no offsets.
void OffsetTopic::append_group(const std::string& name, const Group& group) {
  if (!group.protocol_type.empty() && group.protocol_type != kShareProtocolType)
    log_->append({name}, group_value(group, topics_), wall_ms_);
}

void OffsetTopic::offset_deleted(const std::string& group, const TopicPartition& partition) {
  deleted({group, partition});
}

void OffsetTopic::group_deleted(const std::string& group) {
  deleted({group});
}

void OffsetTopic::deleted(Key key) {
  if (log_ != nullptr) log_->append(key.view(), std::nullopt, wall_ms_);
  deletion_bytes_ += deletions_.emplace_back(std::move(key), present_place(), wall_ms_).bytes();
  while (deletion_bytes_ > kDeletionBytesMax) forget_oldest_deletion();
}

void OffsetTopic::forget_oldest_deletion() {
  deletions_known_from_ = std::max(deletions_known_from_, deletions_.front().place + kOffsetsPerEntry);
  deletion_bytes_ -= deletions_.front().bytes();
  deletions_.pop_front();
}

void OffsetTopic::drop_old_tombstones(std::int64_t wall_ms) {
  if (log_ != nullptr) log_->drop_tombstones_before(wall_ms - kTombstoneMs);
}

bool OffsetTopic::may_lack_tombstones(Offset from) const {
  if (from == Offset(0)) return false;  // this reader knows nothing yet
  if (from <= log_->first() && from < deletions_known_from_) return true;
  return from < log_->dropped_tombstones_end();
}

// ---- opening --------------------------------------------------------------------------------------------

bool OffsetTopic::exists(const Key& key) const {
  const Group* group = groups_.find(key.group);
  return group != nullptr && (key.partition.topic.empty() || group->offsets.contains(key.partition));
}

void OffsetTopic::open() {
  CHECK(log_ == nullptr, "the topic is opened once");
  log_ = std::make_unique<OffsetLog>(present_place());
  for (const Deletion& deletion : deletions_)
    if (!exists(deletion.key) && !log_->has(deletion.key.view()))
      log_->append(deletion.key.view(), std::nullopt, deletion.time_ms);
  next_to_load_ = Key{""};
}

// Entries are applied between two calls. What they have changed is in the log already.
void OffsetTopic::load(std::size_t records, std::int64_t wall_ms) {
  CHECK(next_to_load_.has_value(), "the topic is loading");
  wall_ms_ = wall_ms;
  const Key from = *std::exchange(next_to_load_, std::nullopt);
  std::size_t done = 0;
  for (auto at = groups_.all().lower_bound(from.group); at != groups_.all().end(); ++at) {
    const auto& [name, group] = *at;
    if (done >= records) return void(next_to_load_ = Key{name});
    auto offset = name == from.group ? group.offsets.lower_bound(from.partition) : group.offsets.begin();
    for (; offset != group.offsets.end(); ++offset, ++done) {
      const auto& [partition, now] = *offset;
      if (done >= records) return void(next_to_load_ = Key{name, partition});
      if (!log_->has({name, partition.topic, partition.partition})) committed(name, partition, now);
    }
    append_group(name, group);
    done += 1 + group.members.size() + group.consumers.size();
  }
}

void OffsetTopic::close() {
  log_.reset();
  next_to_load_.reset();
}

}  // namespace kontiki::group
