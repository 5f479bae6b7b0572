#include "group/offset_expiry.h"

#include "base/check.h"
#include "base/limits.h"

#include <algorithm>
#include <iterator>

namespace kontiki::group {
namespace {

// Lingering offsets may use three quarters of each bound. The rest takes new ones until the oldest have gone.
constexpr std::size_t kLingeringGroupsMax = limits::kGroupsMax / 4 * 3;
constexpr std::size_t kLingeringBytesMax = limits::kCoordinatorBytesMax / 4 * 3;
constexpr std::size_t kLingeringOffsetsMax = limits::kGroupOffsetsMax / 4 * 3;
constexpr std::int64_t kEvictionPauseMs = 200;
constexpr std::size_t kStartQuestionsMax = 256;

}  // namespace

void OffsetExpiry::begin_lead(std::int64_t now_ms) {
  CHECK(start_questions_.empty() && losses_.empty(), "nothing is left of an earlier lead");
  next_expiry_ms_ =
      std::min(std::max(next_expiry_ms_, now_ms + 1), now_ms + config_.retention_check_interval_ms);
  if (lets_offsets_linger()) next_eviction_ms_ = now_ms + 1;
}

void OffsetExpiry::end_lead() {
  start_questions_.clear();
  losses_.clear();
}

std::int64_t OffsetExpiry::deadline_ms(std::size_t live_bytes) const {
  const bool lacks_room = groups_.all().size() + live_.size() > kLingeringGroupsMax ||
                          groups_.bytes() + live_bytes > kLingeringBytesMax;
  return lacks_room ? std::min(next_expiry_ms_, next_eviction_ms_) : next_expiry_ms_;
}

// The applied state of such a group is its newest one.
bool OffsetExpiry::is_quiet(const std::string& name, const Group& group) const {
  const auto live = live_.find(name);
  return (live == live_.end() || live->second.state == group.state) && !commands_.has_command_about(name);
}

void OffsetExpiry::tick(std::int64_t now_ms, std::int64_t wall_ms, std::size_t live_bytes) {
  if (deadline_ms(live_bytes) > now_ms) return;
  const bool is_regular = next_expiry_ms_ <= now_ms;
  if (is_regular) next_expiry_ms_ = now_ms + config_.retention_check_interval_ms;
  std::vector<const NamedGroup*> lingering;
  std::size_t left = limits::kExpiriesAtOnce;
  for (const auto& entry : groups_.all()) {
    const auto& [name, group] = entry;
    if (!is_quiet(name, group) || !groups_.has_expired(group, wall_ms, config_.offsets_retention_ms))
      continue;
    std::optional<OffsetLoss::Reason> reason;
    if (!lets_offsets_linger())
      reason = OffsetLoss::Reason::kUnused;
    else if (group.offsets.size() > kLingeringOffsetsMax)
      reason = OffsetLoss::Reason::kNoRoom;
    else if (groups_.has_expired(group, wall_ms, config_.lingering_ms))
      reason = OffsetLoss::Reason::kUnusedLong;
    if (!reason) {
      lingering.push_back(&entry);
      continue;
    }
    expire(name, group, wall_ms, *reason);
    if (--left == 0) break;
  }
  const bool may_free_more = lets_offsets_linger() && (left == 0 || !lingering.empty());
  next_eviction_ms_ = may_free_more ? now_ms + kEvictionPauseMs : kNever;
  if (is_regular) ask_for_starts(lingering, wall_ms);
  make_room(lingering, wall_ms, live_bytes);
}

// Returns the bytes of the offsets that go.
std::size_t OffsetExpiry::expire(const std::string& name, const Group& group, std::int64_t wall_ms,
                                 OffsetLoss::Reason reason) {
  CHECK(is_quiet(name, group), "offsets expire only by the newest state of their group");
  const std::int64_t retention_ms =
      reason == OffsetLoss::Reason::kUnusedLong ? config_.lingering_ms : config_.offsets_retention_ms;
  const auto due = groups_.expired(group, wall_ms, retention_ms);
  if (!due.empty()) losses_.push_back({name, due.size(), reason});
  commands_.propose(name, Expire{name, wall_ms, retention_ms});
  std::size_t bytes = 0;
  for (const auto* offset : due) bytes += bytes_of(offset->first, offset->second);
  return bytes;
}

// The oldest go first. Groups that have a command on its way may be going already, so they do not count.
void OffsetExpiry::make_room(const std::vector<const NamedGroup*>& lingering, std::int64_t wall_ms,
                             std::size_t live_bytes) {
  std::size_t count = groups_.all().size() + live_.size();
  std::size_t bytes = groups_.bytes() + live_bytes;
  for (const std::string& name : commands_.groups())
    if (const Group* group = groups_.find(name); group != nullptr && !live_.contains(name)) {
      --count;
      bytes -= group->bytes();
    }
  const auto lacks_room = [&] { return count > kLingeringGroupsMax || bytes > kLingeringBytesMax; };
  if (!lacks_room()) return;
  std::vector<std::pair<std::int64_t, std::size_t>> by_age;
  by_age.reserve(lingering.size());
  for (std::size_t i = 0; i < lingering.size(); ++i)
    by_age.emplace_back(lingering[i]->second.last_use_ms(), i);
  const std::size_t most = std::min(by_age.size(), limits::kExpiriesAtOnce);
  std::ranges::partial_sort(by_age, by_age.begin() + static_cast<std::ptrdiff_t>(most));
  for (std::size_t i = 0; i < most && lacks_room(); ++i) {
    const auto& [name, group] = *lingering[by_age[i].second];
    bytes -= expire(name, group, wall_ms, OffsetLoss::Reason::kNoRoom);
    if (group.state == State::kEmpty) --count;
  }
}

// The rounds take turns, so that every partition is asked in the end.
void OffsetExpiry::ask_for_starts(const std::vector<const NamedGroup*>& lingering, std::int64_t wall_ms) {
  start_questions_.clear();
  for (const auto* entry : lingering)
    for (const auto* offset : groups_.expired(entry->second, wall_ms, config_.offsets_retention_ms)) {
      if (asked_to_ && offset->first <= *asked_to_) continue;
      start_questions_.insert(offset->first);
      if (start_questions_.size() > kStartQuestionsMax)
        start_questions_.erase(std::prev(start_questions_.end()));
    }
  asked_to_.reset();
  if (start_questions_.size() == kStartQuestionsMax) asked_to_ = *start_questions_.rbegin();
}

void OffsetExpiry::learn_starts(const std::map<TopicPartition, Offset>& starts, std::int64_t wall_ms) {
  if (starts.empty()) return;
  std::size_t left = limits::kExpiriesAtOnce;
  for (const auto& [name, group] : groups_.all()) {
    if (!is_quiet(name, group)) continue;
    DeleteOffsets command{name, {}};
    for (const auto* offset : groups_.expired(group, wall_ms, config_.offsets_retention_ms))
      if (const auto start = starts.find(offset->first);
          start != starts.end() && start->second > offset->second.offset)
        command.partitions.insert(offset->first);
    // The end of a transaction may be on its way, and commit new offsets just before this command.
    if (command.partitions.empty() || !groups_.staged(name).empty()) continue;
    losses_.push_back({name, command.partitions.size(), OffsetLoss::Reason::kPassed});
    commands_.propose(name, command);
    if (--left == 0) break;
  }
}

}  // namespace kontiki::group
