// DescribeShareRecords (API key 32002): the unfinished records of a share group. Asked of the partitions' leader.

#include "kafka/messages/describe_share_records.h"

#include "broker/api/pending_response.h"
#include "broker/api/queues/queue_request.h"
#include "broker/queue/earlier_moves.h"
#include "broker/queue/job_counts.h"
#include "broker/queue/moves/letter_origins.h"
#include "broker/queue/page_walk.h"
#include "broker/queue/share_host.h"
#include "broker/queue/steps/step_facts.h"
#include "broker/replicas/partition_host.h"
#include "metadata/subscriptions.h"
#include "partition/children/failed_children.h"
#include "share/open_offsets.h"

#include <algorithm>
#include <memory>
#include <unordered_set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using ShareRecords = kafka::DescribeShareRecordsResponse;

// The lists of members and workers have this name, and not the id of a take.
std::string shown_member(const share::Holder* holder) {
  return holder == nullptr ? "" : holder->taker.worker_name(holder->member);
}

constexpr std::size_t kDescribedRangesMax = 262'144;  // in one answer
constexpr std::int64_t kAwaitCountsUs = 2'000'000;    // then jobs that the leader has not read count as ready
constexpr std::int64_t kAwaitOriginsUs = 1'000'000;
constexpr std::int64_t kMovesWaitMsMax = 30'000;

static_assert(ShareRecords::kAvailable == static_cast<int>(share::State::kAvailable) &&
              ShareRecords::kLocked == static_cast<int>(share::State::kAcquired) &&
              ShareRecords::kDeadLetter == static_cast<int>(share::State::kArchiving) &&
              ShareRecords::kBackingOff == static_cast<int>(share::State::kBackingOff));

void describe_window(PartitionHost& host, const std::string& group, std::size_t ranges_max,
                     ShareRecords::Partition& shown) {
  const auto progress = host.share_progress(group);
  if (!progress) return;
  shown.start_offset = progress->start.value;
  shown.lag = progress->lag;
  for (const partition::MovePlan& plan : host.partition().moves().plans()) {
    // A backup and a mirror keep a letter open until its job has arrived.
    if (plan.group == group && !plan.sent_back.empty() && !host.queue_settings().rules) {
      const std::int64_t leaving = plan.sent_back.front().first.value;
      if (shown.moving_offset < 0 || leaving < shown.moving_offset) shown.moving_offset = leaving;
      shown.moving_letters += share::records_in(plan.sent_back);
    }
    if (plan.group != group || plan.letters.empty()) continue;
    if (plan.has_results()) {
      shown.result_offset = plan.first_offset().value;
      continue;
    }
    shown.moving_offset = plan.first_offset().value;
    shown.moving_letters += share::records_in(plan.letters);
  }
  for (const auto& [begin, range] : host.partition().share_groups().find(group)->ranges()) {
    const Offset first = std::max(begin, progress->start);
    const bool is_new = range.state == share::State::kAvailable && range.deliveries == 0;
    if (first > range.last || range.state == share::State::kFinished || range.has_result() || is_new)
      continue;
    (range.state == share::State::kAcquired     ? shown.locked
     : range.state == share::State::kBackingOff ? shown.backing_off
     : range.state == share::State::kArchiving  ? shown.dead_letters_pending
                                                : shown.released) += range.last - first + 1;
    shown.has_more = shown.ranges.size() == ranges_max;
    if (!shown.has_more)
      shown.ranges.push_back({first.value, range.last.value, static_cast<std::int8_t>(range.state),
                              range.deliveries, shown_member(range.holder.get()),
                              host.share()->locks().ends_in_ms(group, first)});
  }
  shown.dead_letters_pending -= partition::count_failed_children(host.partition(), group, progress->start);
}

void describe_jobs(PartitionHost& host, const std::string& group, std::int64_t wall_ms, bool shows_keys,
                   ShareRecords::Partition& shown) {
  const JobCounts counts = count_jobs(host, group, wall_ms);
  shown.ready = counts.ready;
  shown.behind_key = counts.behind_key;
  shown.near_offset = counts.first_near.value;
  shown.limited_by = static_cast<std::int8_t>(counts.limited_by);
  shown.backing_off = counts.backing_off;
  shown.delayed = counts.delayed;
  shown.followers = counts.followers;
  shown.sleeping = counts.in_steps.for_sleep;
  shown.awaiting_signal = counts.in_steps.for_signal;
  shown.awaiting_children = counts.in_steps.for_children;
  shown.oldest_ready_ms = counts.oldest_ready_ms;
  shown.end_offset = host.partition().high_watermark().value;
  shown.gap_offsets = shown.end_offset - host.partition().messages_from(Offset(0));
  shown.blocked = counts.blocked;
  shown.is_copy = host.is_copy();
  shown.steps_version = steps_version_of(host.partition());
  if (shows_keys) shown.blocking_key = Slice::copy_of(counts.blocking_key);
  // The count may have found damage, which ends the lead.
  if (host.share() == nullptr) return;
  const JobJournal& journal = host.share()->journal();
  shown.is_subscription = journal.is_subscription(group);
  if (shown.is_subscription)
    shown.letter_topic = metadata::letter_topic_of_group(host.shard().cluster(), group);
  const bool is_own = host.queue_settings().rules && group == host.name().topic;
  if (!is_own)
    for (const auto& [name, locked] : journal.workers_of(group)) shown.workers.push_back({name, locked});
  if ((is_own || shown.is_subscription) && !host.is_copy()) {
    shown.has_workers = journal.has_workers(group) ? 1 : 0;
    const JobTotals tries = journal.recent(group).tries;
    shown.succeeded = tries.succeeded;
    shown.failed = tries.failed;
  }
}

void describe_open(const PartitionHost& host, const std::string& group, Offset from, std::size_t runs_max,
                   ShareRecords::Partition& shown) {
  const Offset end = host.partition().high_watermark();
  auto runs = share::open_runs(host.partition().share_groups().find(group), std::max(from, host.log_start()),
                               end, runs_max + 1);
  shown.open_end = runs.size() > runs_max ? runs.back().first.value : end.value;
  runs.resize(std::min(runs.size(), runs_max));
  for (const share::OffsetRun& run : runs) shown.open.push_back({run.first.value, run.last.value});
}

struct WantedWindow {
  LogId log_id;
  std::size_t topic;      // place in the response
  std::size_t partition;  // likewise
  bool shows_keys;
  std::shared_ptr<const std::string> group;
  std::optional<Offset> open_from;
  std::int64_t moves_wait_us;
  bool awaits_results;
  std::shared_ptr<const LetterOrigin> origin;  // null: no letters are counted
};

using WindowDescribed = std::move_only_function<void(ShareRecords::Partition)>;

// It reads again if further letters have arrived during a reading.
void describe_own_letters(ShardContext& at, const WantedWindow& wanted, std::int64_t deadline_us,
                          ShareRecords::Partition shown, WindowDescribed done) {
  PartitionHost* host = at.host(wanted.log_id);
  if (host == nullptr || !host->serves()) {
    shown.error_code = ErrorCode::kNotLeaderOrFollower;
    return done(std::move(shown));
  }
  const OwnLetters own = count_own_letters(*host, *wanted.group, *wanted.origin);
  const bool has_progressed =
      shown.own_letters < 0 || own.open != shown.own_letters || own.unread != shown.unread_letters;
  shown.own_letters = own.open;
  shown.unread_letters = own.unread;
  if (own.unread == 0 || !has_progressed || at.clock().monotonic_us() >= deadline_us)
    return done(std::move(shown));
  read_letter_origins(
      *host, *wanted.group, deadline_us,
      [&at, wanted, deadline_us, answer = std::move(shown), then = std::move(done)]() mutable {
        describe_own_letters(at, wanted, deadline_us, std::move(answer), std::move(then));
      });
}

void describe_partition(ShardContext& at, const WantedWindow& wanted, std::size_t ranges_max,
                        ShareRecords::Partition shown, WindowDescribed done) {
  with_known_jobs(at, wanted.log_id, *wanted.group, at.clock().monotonic_us() + kAwaitCountsUs,
                  [&at, wanted, ranges_max, answer = std::move(shown),
                   then = std::move(done)](PartitionHost* host) mutable {
                    if (host == nullptr) answer.error_code = ErrorCode::kNotLeaderOrFollower;
                    if (host != nullptr)
                      describe_window(*host, *wanted.group, wanted.open_from ? 0 : ranges_max, answer);
                    if (host != nullptr && wanted.open_from)
                      describe_open(*host, *wanted.group, *wanted.open_from, ranges_max, answer);
                    if (host != nullptr)
                      describe_jobs(*host, *wanted.group, at.clock().wall_ms(), wanted.shows_keys, answer);
                    if (host == nullptr || wanted.origin == nullptr) return then(std::move(answer));
                    describe_own_letters(at, wanted, at.clock().monotonic_us() + kAwaitOriginsUs,
                                         std::move(answer), std::move(then));
                  });
}

void ask_window(const PendingResponse<ShareRecords>::Shared& run, const WantedWindow& wanted,
                std::size_t ranges_max) {
  run->add_part();
  const auto shown = run->response.topics[wanted.topic].partitions[wanted.partition];
  run->shard.to_shard(
      run->shard.shard_of(wanted.log_id),
      [run = run, wanted, ranges_max, shown, home = run->shard.number()](ShardContext& at) mutable {
        WindowDescribed done = [&at, home, run = std::move(run),
                                wanted](ShareRecords::Partition described) mutable {
          at.to_shard(home,
                      [run = std::move(run), wanted, answer = std::move(described)](ShardContext&) mutable {
                        run->response.topics[wanted.topic].partitions[wanted.partition] = std::move(answer);
                        run->part_done();
                      });
        };
        if (wanted.moves_wait_us == 0)
          return describe_partition(at, wanted, ranges_max, shown, std::move(done));
        const std::int64_t deadline_us = at.clock().monotonic_us() + wanted.moves_wait_us;
        await_earlier_moves(
            at, {wanted.log_id, *wanted.group, wanted.awaits_results, deadline_us},
            [&at, wanted, ranges_max, answer = shown, then = std::move(done)](bool have_arrived) mutable {
              answer.has_late_moves = !have_arrived;
              describe_partition(at, wanted, ranges_max, std::move(answer), std::move(then));
            });
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeShareRecordsRequest request,
            Respond<ShareRecords> respond) {
  const auto run = pending_response(context.shard, std::move(respond));
  std::vector<WantedWindow> found;
  std::unordered_set<LogId> seen;
  const metadata::Cluster& cluster = context.shard.cluster();
  const auto asked_group = std::make_shared<const std::string>(std::move(request.group_id));
  std::shared_ptr<const LetterOrigin> origin;
  if (!request.origin_topic.empty())
    origin = std::make_shared<const LetterOrigin>(LetterOrigin{request.origin_topic, request.origin_group});
  std::optional<Offset> open_from;
  if (request.open_from >= 0) open_from = Offset(request.open_from);
  const std::int64_t moves_wait_us =
      std::clamp<std::int64_t>(request.moves_wait_ms, 0, kMovesWaitMsMax) * 1000;
  for (const auto& topic : request.topics) {
    const auto group = *asked_group == kafka::redrive_group(topic.name)
                           ? std::make_shared<const std::string>(letters_group(cluster, topic.name))
                           : asked_group;
    auto& shown = run->response.topics.emplace_back();
    shown.name = topic.name;
    const bool may_read =
        context.caller == nullptr ||
        context.caller->may(metadata::AclOperation::kRead, metadata::AclResource::kTopic, topic.name);
    for (const std::int32_t number : topic.partitions) {
      auto& answer = shown.partitions.emplace_back();
      answer.partition_index = number;
      const auto partition = queue_partition(cluster, topic.name, number);
      if (partition && seen.insert(*partition).second)
        found.push_back({*partition, run->response.topics.size() - 1, shown.partitions.size() - 1, may_read,
                         group, open_from, moves_wait_us, request.awaits_results, origin});
      else
        answer.error_code = partition ? ErrorCode::kInvalidRequest : partition.error();
    }
  }
  const auto ranges_max = static_cast<std::size_t>(std::max(request.ranges_max, 0));
  for (const WantedWindow& wanted : found)
    ask_window(run, wanted, std::min(ranges_max, kDescribedRangesMax / found.size()));
  run->part_done();
}

}  // namespace kontiki::broker
