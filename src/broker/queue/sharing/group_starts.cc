#include "broker/queue/sharing/group_starts.h"

#include "base/log.h"
#include "broker/queue/hold_requests.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kSearchAgainUs = 1'000'000;  // after the log could not be read

}  // namespace

void GroupStarts::begin_for_fetch(const std::string& group, share::Change& change, ShareDecision& decided) {
  const auto ref = shard_.cluster().partition(host_.id());
  if (!ref) return;  // deleted
  const metadata::GroupSubscriptions& holds = shard_.cluster().subscriptions_of(ref->topic->id);
  const auto hold = holds.find(group);
  if (log_.has_window(group)) {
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
  const auto start = start_of(group, hold->second);
  decided.lacks_start = !start;
  if (!start) return;
  change.kind = share::Change::Kind::kBegin;
  change.start = *start;
  log_.stage(change);
}

void GroupStarts::await_start(const std::string& group, env::Task then) {
  const auto ref = shard_.cluster().partition(host_.id());
  if (!ref || log_.has_window(group)) return then ? then() : void();
  if (const auto starting = starting_.find(group); starting != starting_.end()) {
    if (!then) return;
    const StartSearch& search = starting->second.search;
    if (search.has_failed()) return void(shard_.deadlines().after(kSearchAgainUs, std::move(then)));
    return host_.partition_log().await(search.pending(), std::move(then));
  }
  const metadata::GroupSubscription own{ref->partition + 1, shard_.clock().wall_ms()};
  shard_.hold_requests().ask(
      group, ref->topic->id,
      [this, lead = log_.lifetime(), group, own,
       then = std::move(then)](HoldRequests::Outcome outcome) mutable {
        if (!lead.expired() && host_.serves() && outcome == HoldRequests::Outcome::kNotStored)
          log_.defer([this, group, own](bool may) { may ? write_start(group, own) : void(); });
        if (then) then();
      });
}

void GroupStarts::begin(const std::string& group) {
  log_.defer([this, group](bool may) {
    if (!may) return;
    const auto hold = host_.subscriptions().find(group);
    if (hold != host_.subscriptions().end()) write_start(group, hold->second);
  });
}

void GroupStarts::write_start(const std::string& group, const metadata::GroupSubscription& hold) {
  if (log_.has_window(group) || !has_room_to_begin(group)) return void(starting_.erase(group));
  const auto start = start_of(group, hold);
  if (!start) return;
  share::Change change{
      .group = group, .kind = share::Change::Kind::kBegin, .start = *start, .lock = {}, .parts = {}};
  // A hand-over of the lead refuses the command, and may fail.
  log_.propose(std::move(change), [this, group](kafka::ErrorCode) {
    if (log_.is_astray()) begin(group);
  });
}

bool GroupStarts::has_room_to_begin(const std::string& group) {
  if (log_.live().room_of(group) > 0) return true;
  note_without_room(group);
  return false;
}

std::optional<Offset> GroupStarts::start_of(const std::string& group,
                                            const metadata::GroupSubscription& hold) {
  const metadata::GroupSettings settings = settings_of(group);
  if (settings.start == metadata::GroupStart::kEarliest || host_.name().partition >= hold.partitions) {
    starting_.erase(group);
    return host_.log_start();
  }
  auto starting = starting_.find(group);
  if (starting == starting_.end() || starting->second.hold != hold) {
    const Offset end = host_.partition().high_watermark();
    // Records may have come while this leader did not know of the group. Their timestamps tell them from older ones.
    StartSearch search = settings.start == metadata::GroupStart::kByDuration
                             ? StartSearch(hold.since_ms - settings.start_before_ms, std::nullopt, end)
                             : StartSearch(hold.since_ms + 1, shard_.clock().wall_ms() + 1, end);
    starting =
        starting_
            .insert_or_assign(group, Starting{hold, host_.subscriptions().contains(group), std::move(search)})
            .first;
  }
  if (starting->second.search.has_failed()) return std::nullopt;  // its timer is set
  const auto start = starting->second.search.next(host_.partition_log(), start_wake_up_);
  if (start) {
    starting_.erase(starting);
  } else if (starting->second.search.has_failed()) {
    shard_.deadlines().after(kSearchAgainUs, [this, lead = log_.lifetime(), group] {
      if (lead.expired() || !starting_.contains(group)) return;
      starting_.at(group).search.begin_anew();
      resume_starts();
    });
  }
  return start;
}

void GroupStarts::resume_starts() {
  log_.defer([this](bool may) {
    // The next fetch of a group begins its search anew.
    if (!may || shard_.is_stopped()) return starting_.clear();
    for (const auto& [group, starting] : std::map(starting_)) {
      if (!host_.serves()) return;  // a read has found damage
      const auto hold = host_.subscriptions().find(group);
      if (hold != host_.subscriptions().end())
        write_start(group, hold->second);
      else if (starting.is_stored)
        starting_.erase(group);  // the group was deleted
      else
        write_start(group, starting.hold);
    }
  });
}

void GroupStarts::note_without_room(const std::string& group) {
  ++shard_.metrics().share.without_room;
  if (!warnings_.allows(shard_.clock().monotonic_us())) return;
  log(LogLevel::kWarning,
      "Partition {}-{} gives the share group {:?} no new records, because too many of its records are locked, or are "
      "unfinished between finished ones. The group goes on when they are finished. More partitions help.",
      host_.name().topic, host_.name().partition, group);
}

}  // namespace kontiki::broker
