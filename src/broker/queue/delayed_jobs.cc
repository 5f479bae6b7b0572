#include "broker/queue/delayed_jobs.h"

#include "broker/queue/moves/delivery_id.h"
#include "broker/queue/page_walk.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <memory>
#include <string>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using RowVisit = std::function<void(const share::Row&)>;
using WalkDone = std::move_only_function<void(PartitionHost*, ErrorCode)>;

// A job may come twice.
void walk_delayed(ShardContext& shard, LogId partition, std::int64_t deadline_us,
                  std::function<bool(const share::PageSummary&)> wants, RowVisit visit, WalkDone done) {
  const PartitionHost* known = shard.host(partition);
  const std::string group = known == nullptr ? "" : known->name().topic;
  RowVisit visit_delayed = [any = std::move(visit)](const share::Row& row) {
    if (row.due_ms != share::kEndlessMs) any(row);
  };
  auto begin = [&shard, partition, deadline_us, group, wanted = std::move(wants),
                each = std::move(visit_delayed), answer_to = std::move(done)](PartitionHost* host) mutable {
    if (host == nullptr) return answer_to(nullptr, ErrorCode::kNotLeaderOrFollower);
    if (!host->queue_settings().delays_jobs() || !host->partition().moves().keeps_jobs_in_place())
      return answer_to(host, ErrorCode::kNone);
    const std::int64_t now_ms = shard.clock().due_ms();
    const auto wants_page = [now_ms, wanted](const share::Page& page) {
      const bool has_delays = page.wait == share::Wait::kDelay || page.wait == share::Wait::kLongDelay;
      return has_delays && page.summary.last_due_ms >= now_ms &&
             page.summary.first_due_ms != share::kEndlessMs && wanted(page.summary);
    };
    const auto visit_row = [now_ms, each](const share::Page&, const share::Row& row) {
      if (row.due_ms >= now_ms) each(row);
    };
    auto end = [group, each, then = std::move(answer_to)](PartitionHost* leader, ErrorCode error) mutable {
      if (const share::JobIndex* index = leader == nullptr ? nullptr : leader->share()->index(group))
        index->for_each_delayed([&](const share::Row& row) {
          if (row.offset < leader->partition().high_watermark()) each(row);
        });
      then(leader, error);
    };
    walk_pages(shard, partition, {group, deadline_us, wants_page, visit_row, std::move(end)});
  };
  with_known_jobs(shard, partition, group, deadline_us, std::move(begin));
}

// Keeps those whose records have the id, since a row has only its hash.
void check_ids(ShardContext& shard, PartitionHost& host, const std::shared_ptr<std::set<Offset>>& jobs,
               Slice id, std::int64_t deadline_us, FoundJobs done) {
  const auto same = std::make_shared<std::vector<Offset>>();
  walk_log(shard, host.id(),
           {.from = Offset(0),
            .end = host.partition().high_watermark(),
            .deadline_us = deadline_us,
            .next =
                [jobs](const PartitionHost&, Offset from) {
                  const auto at = jobs->lower_bound(from);
                  return at == jobs->end() ? share::kOffsetMax : *at;
                },
            .visit =
                [jobs, same, wanted = std::move(id)](Offset offset, const RecordBatchView::Record& record) {
                  if (jobs->contains(offset) && delivery_id(record) == wanted.text()) same->push_back(offset);
                  return true;
                },
            .done = [same, answer_to = std::move(done)](
                        PartitionHost* leader,
                        ErrorCode error) mutable { answer_to(leader, error, std::move(*same)); }});
}

}  // namespace

void list_delayed_jobs(ShardContext& shard, LogId partition, DelayedJobs::Place after, std::size_t count,
                       std::int64_t deadline_us,
                       std::move_only_function<void(PartitionHost*, ErrorCode, const DelayedJobs&)> done) {
  using Place = DelayedJobs::Place;
  const auto jobs = std::make_shared<DelayedJobs>();
  const auto is_early_enough = [jobs, count](const Place& place) {
    return jobs->first.size() < count || place < *jobs->first.rbegin();
  };
  const auto wants = [after, is_early_enough](const share::PageSummary& all) {
    return Place(all.last_due_ms, all.highest) > after && is_early_enough({all.first_due_ms, all.first_due});
  };
  const auto visit = [jobs, after, count, is_early_enough](const share::Row& row) {
    const Place place(row.due_ms, row.offset);
    if (place > after && is_early_enough(place)) jobs->first.insert(place);
    if (jobs->first.size() > count) jobs->first.erase(std::prev(jobs->first.end()));
  };
  walk_delayed(shard, partition, deadline_us, wants, visit,
               [jobs, answer_to = std::move(done)](PartitionHost* host, ErrorCode error) mutable {
                 if (host != nullptr && host->partition().moves().keeps_jobs_in_place()) {
                   const share::Backlog backlog = host->share()->backlog(host->name().topic);
                   jobs->count = backlog.delayed - backlog.followers;
                 }
                 answer_to(host, error, *jobs);
               });
}

void find_delayed_jobs(ShardContext& shard, PartitionHost& host, const kafka::CancelDelayedRequest& request,
                       std::size_t count, std::int64_t deadline_us, FoundJobs done) {
  if (!host.queue_settings().delays_jobs()) return done(&host, ErrorCode::kNone, {});
  const auto jobs = std::make_shared<std::set<Offset>>();
  const Offset only(request.offset);
  const std::uint32_t hash = request.id ? share::hash_of_id(request.id->text()) : 0;
  const auto wants = [jobs, count, only](const share::PageSummary& all) {
    return jobs->size() < count && (only < Offset(0) || (all.lowest <= only && only <= all.highest));
  };
  const auto visit = [jobs, count, only, hash](const share::Row& row) {
    const bool matches = (hash == 0 || row.id == hash) && (only < Offset(0) || row.offset == only);
    if (matches && jobs->size() < count) jobs->insert(row.offset);
  };
  walk_delayed(shard, host.id(), deadline_us, wants, visit,
               [&shard, jobs, id = request.id, deadline_us, answer_to = std::move(done)](
                   PartitionHost* leader, ErrorCode error) mutable {
                 if (leader != nullptr && id)
                   return check_ids(shard, *leader, jobs, *id, deadline_us, std::move(answer_to));
                 answer_to(leader, error, std::vector(jobs->begin(), jobs->end()));
               });
}

}  // namespace kontiki::broker
