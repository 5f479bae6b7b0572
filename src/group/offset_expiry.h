// OffsetExpiry: decides when the offsets that nobody uses go, and proposes that. `Groups` says which offsets are due.
// See docs/design/groups.md. Owned by the Coordinator, which calls it only while it serves.
//
// `now_ms` is the steady clock's time and `wall_ms` the wall clock's. `live_bytes` is the size of the live groups.
#pragma once

#include "group/command_queue.h"
#include "group/config.h"
#include "group/groups.h"
#include "group/live_group.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::group {

// The coordinator has decided to delete offsets of a group that nobody uses.
struct OffsetLoss {
  enum class Reason : std::uint8_t { kUnused, kUnusedLong, kPassed, kNoRoom };
  std::string group;
  std::size_t offsets = 0;
  Reason reason = Reason::kUnused;
};

// Invariant: it proposes only for a group without a command under way, whose applied state is thus its newest one.
class OffsetExpiry {
 public:
  OffsetExpiry(const Groups& groups, const LiveGroups& live, const Config& config, CommandQueue& commands)
      : groups_(groups), live_(live), config_(config), commands_(commands) {}

  void begin_lead(std::int64_t now_ms);
  void end_lead();
  std::int64_t deadline_ms(std::size_t live_bytes) const;
  // Does one round if the deadline has come. A round proposes at most limits::kExpiriesAtOnce commands for age, and as
  // many for room.
  void tick(std::int64_t now_ms, std::int64_t wall_ms, std::size_t live_bytes);
  // Takes the earliest offsets of any of the partitions that take_start_questions() has named.
  void learn_starts(const std::map<TopicPartition, Offset>& starts, std::int64_t wall_ms);

  std::set<TopicPartition> take_start_questions() { return std::exchange(start_questions_, {}); }
  std::vector<OffsetLoss> take_losses() { return std::exchange(losses_, {}); }

 private:
  using NamedGroup = Groups::Map::value_type;

  bool lets_offsets_linger() const { return config_.lingering_ms > config_.offsets_retention_ms; }
  bool is_quiet(const std::string& name, const Group& group) const;
  std::size_t expire(const std::string& name, const Group& group, std::int64_t wall_ms,
                     OffsetLoss::Reason reason);
  void make_room(const std::vector<const NamedGroup*>& lingering, std::int64_t wall_ms,
                 std::size_t live_bytes);
  void ask_for_starts(const std::vector<const NamedGroup*>& lingering, std::int64_t wall_ms);

  const Groups& groups_;
  const LiveGroups& live_;
  const Config& config_;
  CommandQueue& commands_;

  // These outlast a lead, so elections do not postpone the rounds for ever.
  std::int64_t next_expiry_ms_ = kNever;
  std::int64_t next_eviction_ms_ = kNever;  // counts only while room is short
  std::optional<TopicPartition> asked_to_;  // the next questions for starts begin behind it

  // Invariant: both are empty between two leads.
  std::set<TopicPartition> start_questions_;  // of one round
  std::vector<OffsetLoss> losses_;            // each proposal adds at most one
};

}  // namespace kontiki::group
