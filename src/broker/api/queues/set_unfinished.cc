// SetUnfinished (API key 32023): restores a page of a share group's unfinished records. Asked of the partition's leader.

#include "broker/api/queues/set_unfinished.h"

#include "broker/api/queues/queue_request.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/log_walk.h"
#include "metadata/levels.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {

static_assert(2 * kafka::kUnfinishedRunsMax + 1 <= JobAdmin::kSetPartsMax);

std::optional<std::vector<share::Part>> parts_of_page(const kafka::SetUnfinishedRequest& page,
                                                      std::int64_t now_ms, std::uint32_t level) {
  const std::int64_t wait_ms_max =
      level >= metadata::kLevelOfLongWaits ? share::kWaitMsMax : std::numeric_limits<std::int32_t>::max();
  std::vector<share::Part> parts;
  std::int64_t next = page.from_offset;
  if (next < 0 || page.end_offset < next) return std::nullopt;
  const auto finish_below = [&](std::int64_t end) {
    if (next < end) parts.push_back({Offset(next), Offset(end - 1), share::State::kFinished});
  };
  for (const kafka::UnfinishedRun& run : page.runs) {
    if (run.first_offset < next || run.last_offset < run.first_offset || run.last_offset >= page.end_offset)
      return std::nullopt;
    const bool is_ranked = run.rank_offset != -1;
    if (is_ranked && (run.first_offset != run.last_offset || run.rank_offset < run.first_offset ||
                      run.rank_turn < 0 || run.rank_turn > kafka::UnfinishedRun::kLastTurn))
      return std::nullopt;
    finish_below(run.first_offset);
    next = run.last_offset + 1;
    share::Part part{Offset(run.first_offset), Offset(run.last_offset), share::State::kAvailable,
                     run.delivery_count};
    if (run.due_ms > now_ms) {
      part.state = share::State::kBackingOff;
      part.wait_ms = std::min(run.due_ms - now_ms, wait_ms_max);
    }
    const bool is_due =
        run.due_ms == kafka::UnfinishedRun::kDueAlready && run.first_offset == run.last_offset;
    if (part.deliveries != 0 || part.wait_ms > 0 || is_due || is_ranked) parts.push_back(std::move(part));
  }
  finish_below(page.end_offset);
  return parts;
}

std::map<Offset, share::Rank> ranks_of_page(const kafka::SetUnfinishedRequest& page) {
  std::map<Offset, share::Rank> ranks;
  for (const kafka::UnfinishedRun& run : page.runs)
    if (run.rank_offset >= 0)
      ranks[Offset(run.first_offset)] = {Offset(run.rank_offset), static_cast<std::uint32_t>(run.rank_turn)};
  return ranks;
}

namespace {

void set_unfinished(ShardContext& at, LogId partition, kafka::SetUnfinishedRequest request, std::int64_t,
                    std::move_only_function<void(kafka::SetUnfinishedResponse)> done) {
  using kafka::ErrorCode;
  auto parts = parts_of_page(request, at.clock().wall_ms(), at.cluster().level());
  if (!parts || request.group_id.empty()) return done({ErrorCode::kInvalidRequest});
  with_confirmed_lead(
      at, partition,
      [group = std::move(request.group_id), wanted = std::move(*parts), ranks = ranks_of_page(request),
       answer = std::move(done)](PartitionHost* host) mutable {
        if (host == nullptr) return answer({ErrorCode::kNotLeaderOrFollower});
        host->share()->job_admin().set_jobs(
            group, std::move(wanted), [last = std::move(answer)](ErrorCode error) mutable { last({error}); },
            std::move(ranks));
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::SetUnfinishedRequest request,
            Respond<kafka::SetUnfinishedResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), set_unfinished);
}

}  // namespace kontiki::broker
