#include "broker/queue/page_walk.h"

#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "partition/command.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr int kWalkedPagesAtOnce = 16;

void await_known_jobs(ShardContext& shard, LogId partition, std::string group, Offset end,
                      std::int64_t deadline_us, LeaderTask task) {
  PartitionHost* host = shard.host(partition);
  if (host == nullptr || !host->serves()) return task(nullptr);
  const bool is_known =
      !host->queue_settings().delays_jobs() || host->share()->index_upkeep().knows_jobs(group, end);
  if (!host->serves()) return task(nullptr);  // a read has found damage
  if (is_known || shard.clock().monotonic_us() >= deadline_us) return task(host);
  auto again = [&shard, partition, group, end, deadline_us, rest = std::move(task)]() mutable {
    await_known_jobs(shard, partition, std::move(group), end, deadline_us, std::move(rest));
  };
  host->share()->index_upkeep().await_jobs(std::move(group), end, deadline_us, std::move(again));
}

}  // namespace

PageRead read_page(const PartitionHost& host, Index index, const share::Page& page, WakeUp* wake_up) {
  if (host.partition_log().is_lost(index)) return {.is_lost = true};
  const PartitionLog::FoundEntry found = host.partition_log().entry_at(index, wake_up);
  if (found.pending || found.error != kafka::ErrorCode::kNone) return {found.pending};
  if (!found.entry || found.entry->header.kind != EntryKind::kCommand) return {.is_lost = true};
  auto command = partition::decode(found.entry->payload.bytes());
  auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
  if (change == nullptr || !change->page || change->page->rows.size() != page.written)
    return {.is_lost = true};
  return {std::nullopt, std::move(change->page->rows)};
}

void with_known_jobs(ShardContext& shard, LogId partition, std::string group, std::int64_t deadline_us,
                     LeaderTask task) {
  with_confirmed_lead(shard, partition,
                      [&shard, partition, name = std::move(group), deadline_us,
                       rest = std::move(task)](PartitionHost* host) mutable {
                        if (host == nullptr) return rest(nullptr);
                        await_known_jobs(shard, partition, std::move(name),
                                         host->partition().high_watermark(), deadline_us, std::move(rest));
                      });
}

// Pages only come at the end, so a job that goes from one to another is met again.
void walk_pages(ShardContext& shard, LogId partition, PageWalk walk) {
  using kafka::ErrorCode;
  const auto later = [&] {
    return [&shard, partition, rest = std::move(walk)]() mutable {
      walk_pages(shard, partition, std::move(rest));
    };
  };
  PartitionHost* host = shard.host(partition);
  if (host == nullptr || !host->serves()) return walk.done(nullptr, ErrorCode::kNotLeaderOrFollower);
  if (shard.clock().monotonic_us() >= walk.deadline_us)
    return walk.done(nullptr, ErrorCode::kRequestTimedOut);
  const share::Window* window = host->share()->window(walk.group);
  if (window == nullptr) return walk.done(host, ErrorCode::kNone);
  const share::Parked& parked = window->parked();
  int pages = 0;
  for (auto at = parked.pages().upper_bound(walk.after); at != parked.pages().end();
       walk.after = at++->first) {
    const auto& [index, page] = *at;
    if (!walk.wants(page)) continue;
    if (++pages > kWalkedPagesAtOnce) return shard.executor().post(later());
    if (!page.is_committed()) {
      Parking& parking = host->share()->index_upkeep().parking();
      walk.pause = parking.pause_parking();
      const std::int64_t deadline_us = walk.deadline_us;
      return parking.await_commit(index, deadline_us, later());
    }
    const PageRead read = read_page(*host, index, page);
    if (read.pending) return host->partition_log().await(*read.pending, later());
    if (read.is_lost && walk.passes_lost) continue;
    if (read.rows.empty()) return walk.done(nullptr, ErrorCode::kKafkaStorageError);
    const bool may_be_dead = parked.may_have_dead_rows(page);
    for (std::size_t i = 0; i < read.rows.size(); ++i)
      if (page.is_live(i) && (!may_be_dead || parked.offsets().contains(read.rows[i].offset)))
        walk.visit(page, read.rows[i]);
  }
  walk.done(host, ErrorCode::kNone);
}

}  // namespace kontiki::broker
