// ShareHost: where a share group begins in the partition. The first fetch of a group makes it hold the topic, and the
// leader of each partition then writes the group's start down, with or without a fetch there.

#include "base/log.h"
#include "broker/queue/hold_requests.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kWithoutRoomWarningMs = 60'000;

}  // namespace

void ShareHost::begin_for_fetch(const std::string& group, share::Change& change, Decided& decided) {
  const auto ref = shard_.cluster().partition(host_.id());
  if (!ref) return;  // deleted
  const metadata::TopicHolds& holds = shard_.cluster().holds_of(ref->topic->id);
  const auto hold = holds.find(group);
  if (has_window(group)) {
    // The group began before the cluster had holds.
    if (hold == holds.end() && shard_.hold_requests().can_store(group, ref->topic->id))
      shard_.hold_requests().ask(group, ref->topic->id, nullptr);
    return;
  }
  if (!has_room_to_begin(group)) return;
  if (hold == holds.end()) {
    decided.lacks_start = true;
    return await_start(group, nullptr);
  }
  change.kind = share::Change::Kind::kBegin;
  change.start = start_of(group, hold->second);
  leader_.proposed(change);
}

void ShareHost::await_start(const std::string& group, env::Task then) {
  const auto ref = shard_.cluster().partition(host_.id());
  if (!ref || has_window(group)) return then ? then() : void();
  const metadata::TopicHold own{ref->partition + 1, shard_.clock().wall_ms()};
  shard_.hold_requests().ask(
      group, ref->topic->id,
      [&shard = shard_, id = host_.id(), group, own,
       then = std::move(then)](HoldRequests::Outcome outcome) mutable {
        PartitionHost* host = shard.host(id);
        ShareHost* share = host == nullptr ? nullptr : host->share();
        if (share != nullptr && outcome == HoldRequests::Outcome::kNotStored)
          share->defer([share, group, own](bool may) { may ? share->write_start(group, own) : void(); });
        if (then) then();
      });
}

void ShareHost::begin(const std::string& group) {
  defer([this, group](bool may) {
    if (!may) return;
    const auto hold = host_.holds().find(group);
    if (hold != host_.holds().end()) write_start(group, hold->second);
  });
}

void ShareHost::write_start(const std::string& group, const metadata::TopicHold& hold) {
  if (has_window(group) || !has_room_to_begin(group)) return;
  share::Change change{.group = group,
                       .kind = share::Change::Kind::kBegin,
                       .start = start_of(group, hold),
                       .lock = {},
                       .parts = {}};
  leader_.proposed(change);
  // A hand-over of the lead refuses the command, and may fail.
  propose(std::move(change), {}, [this, group](kafka::ErrorCode) {
    if (is_astray_) begin(group);
  });
}

bool ShareHost::has_room_to_begin(const std::string& group) {
  if (leader_.live().room_of(group) > 0) return true;
  note_without_room(group);
  return false;
}

Offset ShareHost::start_of(const std::string& group, const metadata::TopicHold& hold) {
  const metadata::GroupSettings settings = settings_of(group);
  if (settings.start == metadata::GroupStart::kEarliest || host_.name().partition >= hold.partitions)
    return host_.log_start();
  const Offset end = host_.partition().high_watermark();
  if (settings.start == metadata::GroupStart::kByDuration)
    return first_offset_since(hold.since_ms - settings.start_before_ms).value_or(end);
  // Records may have come while this leader did not know of the group. Their timestamps tell them from older
  // ones, unless a producer's clock is ahead.
  const auto newer = first_offset_since(hold.since_ms + 1);
  return newer && !first_offset_since(shard_.clock().wall_ms() + 1) ? *newer : end;
}

std::optional<Offset> ShareHost::first_offset_since(std::int64_t wall_ms) {
  const auto found = host_.reader().list_offsets({.timestamp = std::max<std::int64_t>(wall_ms, 0)}, 1, 0);
  if (found.error_code != kafka::ErrorCode::kNone || found.offset < 0) return std::nullopt;
  return Offset(found.offset);
}

void ShareHost::note_without_room(const std::string& group) {
  ++shard_.metrics().share.without_room;
  if (warned_ms_ && now_ms() - *warned_ms_ < kWithoutRoomWarningMs) return;
  warned_ms_ = now_ms();
  log(LogLevel::kWarning,
      "Partition {}-{} gives the share group {:?} no new records, because too many of its records are unfinished "
      "between finished ones. The group goes on when they are finished. Shorter back-offs or more partitions help.",
      host_.name().topic, host_.name().partition, group);
}

}  // namespace kontiki::broker
