// RecordMover: the choice of records and targets.

#include "base/log.h"
#include "broker/queue/moves/record_mover.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/default_policy.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "metadata/move_targets.h"
#include "metadata/queues.h"
#include "partition/record_times.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kLettersAtOnce = 4'096;

// A letter that only points to its record would lose its content to these settings of the record's topic. The letter of
// a letter would lose its origin.
bool needs_copied_letters(const metadata::Configs& configs, const BrokerOptions& options) {
  using metadata::topic_config_value;
  const auto limits_own = [&](const char* name) {
    return configs.contains(name) && topic_config_value(configs, name) != "-1";
  };
  return limits_own("retention.ms") || limits_own("retention.bytes") || limits_own("retention.finished.ms") ||
         cleanup_policy_of(configs, options.default_cleanup_policy).contains("compact") ||
         topic_config_value(configs, metadata::kTakesDeadLetters) == "true";
}

// It returns `offset` itself if that lies outside of the window.
Offset start_of_range(const share::Window& window, Offset offset) {
  const auto range = window.find(offset);
  return range == window.ranges().end() ? offset : range->first;
}

// The time from which a delay counts. None while the wall clock has made a large step: either time may be wrong.
std::optional<std::int64_t> arrival_time(ShardContext& shard) {
  constexpr std::int64_t kToleranceMs = 1'000;
  const std::int64_t wall_ms = shard.dating_ms() + 1;  // both clocks are rounded down
  return wall_ms - shard.clock().due_ms() <= kToleranceMs ? std::optional(wall_ms) : std::nullopt;
}

}  // namespace

bool letters_copy_records(ShardContext& shard, const PartitionHost& host,
                          const metadata::GroupSettings& settings) {
  const auto source = shard.cluster().partition(host.id());
  return settings.copies_dead_letters ||
         (source && needs_copied_letters(source->topic->configs, shard.options()));
}

// Only the leader unpacks batches and reads the clock. The other replicas get the due times by a command.
void RecordMover::schedule() {
  const partition::Partition& state = host_.partition();
  scheduled_end_ = std::max(scheduled_end_, state.moves().scheduled_end());  // a mirror may have raised it
  const bool is_under_way = state.moves().scheduled_end() < scheduled_end_;
  const bool is_full = std::ssize(state.moves().waiting()) >= partition::kWaitingRecordsMax;
  if (is_under_way) return;
  if (host_.queue_settings().delays_jobs()) return keep_jobs_in_place();
  if (host_.queue_settings().delivery_topic.empty() || is_full) return;
  partition::ScheduleRecords command{.end = std::max(scheduled_end_, host_.log_start()), .records = {}};
  if (read_on(command) && propose(command)) scheduled_end_ = command.end;
}

// Early releases set the jobs with long delays aside, as waiting records. This command ends that for the queue. The jobs
// that were set aside before it are still copied to the queue's end when they are due.
void RecordMover::keep_jobs_in_place() {
  if (has_proposed_keeping_ || host_.partition().moves().keeps_jobs_in_place()) return;
  has_proposed_keeping_ = propose(partition::KeepJobsInPlace{});
}

bool RecordMover::read_on(partition::ScheduleRecords& schedule) {
  const Offset from = schedule.end, end = host_.partition().last_stable_offset();
  const auto stretch = from < end ? read_log(from, kStepBytes) : std::nullopt;
  if (!stretch) return false;
  std::size_t bytes = 0;
  const bool is_whole = std::ranges::all_of(stretch->batches, [&](const Entry& entry) {
    const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
    if (batch.base_offset() >= end) return true;
    return bytes < kStepBytes && add_to(schedule, batch, bytes);
  });
  if (is_whole) schedule.end = std::min(stretch->end, end);
  if (schedule.end == from) wake(is_whole ? 0 : kLookMs);
  return schedule.end > from;
}

bool RecordMover::add_to(partition::ScheduleRecords& schedule, const RecordBatchView& batch,
                         std::size_t& bytes) {
  const Offset end = batch.base_offset() + std::int64_t{batch.last_offset_delta()} + 1;
  bool is_whole = true;
  if (host_.partition().has_committed_records(batch)) {
    const auto arrival_ms = arrival_time(shard_);
    const auto unpacked = shard_.replicas().recent_batches().unpack_each(
        batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
          const Offset offset = batch.base_offset() + record.offset_delta;
          if (offset < schedule.end) return true;
          const auto times = partition::RecordTimes::of(record);
          is_whole = schedule.records.size() < kScheduledAtOnce && (arrival_ms || !times.delivery_delay_ms);
          if (!is_whole) return false;
          schedule.records.push_back({times.due_ms(arrival_ms.value_or(0)), offset,
                                      static_cast<std::uint32_t>(record.whole.size())});
          schedule.end = offset + 1;
          return true;
        });
    bytes += unpacked.value_or(kStepBytes);
    if (!unpacked) {  // Produce refuses such a batch, so it is older than the setting
      failed(fmt::format(
          "the batch before offset {} cannot be unpacked; delete the records below that offset", end.value));
      return false;
    }
  }
  if (is_whole) schedule.end = end;
  return is_whole;
}

void RecordMover::begin_due() {
  const auto& waiting = host_.partition().moves().waiting();
  std::erase_if(cancelled_,
                [&](const partition::WaitingRecord& record) { return !waiting.contains(record); });
  if (has_move({})) return;
  read_ahead_.drop_if_used_up(waiting);
  if (waiting.empty()) return;
  const std::int64_t now_ms = std::max<std::int64_t>(shard_.clock().due_ms(), 0);
  if (waiting.front().due_ms > now_ms) {
    begin_carry(now_ms);
    return wake(std::min(waiting.front().due_ms - now_ms, kLookMs));
  }
  const auto target = free_target({});
  if (!target) return;
  partition::MovePlan plan;
  plan.target = target->partition;
  std::size_t bytes = RecordBatchView::kHeaderBytes;
  for (const partition::WaitingRecord& record : waiting.all()) {
    if (cancelled_.contains(record)) continue;
    bytes += record.bytes + kCopyGrowsBytes;
    if (record.due_ms > now_ms || (bytes > target->batch_bytes_max && !plan.due.empty())) break;
    plan.due.push_back(record);
  }
  if (plan.due.empty()) return;
  read_ahead_.prepare(plan.due, waiting, now_ms);
  moves_.emplace_back().plan = std::move(plan);
}

bool RecordMover::is_taking(std::span<const partition::WaitingRecord> records) const {
  return std::ranges::any_of(records, [&](const partition::WaitingRecord& record) {
    return cancelled_.contains(record) || std::ranges::any_of(moves_, [&](const Move& move) {
             return move.plan.number != 0 && std::ranges::binary_search(move.plan.due, record);
           });
  });
}

void RecordMover::leave_alone(std::span<const partition::WaitingRecord> records) {
  cancelled_.insert(records.begin(), records.end());
  // A move that is still being read has proposed nothing. Its other records are chosen again.
  std::erase_if(moves_, [&](const Move& move) {
    return move.plan.number == 0 && std::ranges::any_of(records, [&](const partition::WaitingRecord& record) {
             return std::ranges::binary_search(move.plan.due, record);
           });
  });
}

void RecordMover::begin_dead_letters() {
  const share::Groups& groups = host_.partition().share_groups();
  if (groups.archiving_records() == 0) return;
  auto at = groups.windows().upper_bound(last_group_);
  for (std::size_t left = groups.windows().size(); left > 0 && has_room_for_letters(); --left, ++at) {
    if (at == groups.windows().end()) at = groups.windows().begin();
    if (!has_move(at->first) && has_movable(at->first, at->second.archiving()))
      begin_dead_letters(at->first, at->second);
  }
}

metadata::GroupSettings RecordMover::settings_of(const std::string& group) const {
  return in_topic(group_settings(shard_.cluster(), group, shard_.options()), host_.queue_settings());
}

void RecordMover::begin_dead_letters(const std::string& group, const share::Window& window) {
  if (host_.queue_settings().rules && settings_of(group).dead_letter_topic.empty())
    host_.share()->letters().reprieve(group);
  const auto target = free_target(group);
  if (!target) return;
  Move& move = moves_.emplace_back();
  move.plan.target = target->partition;
  move.plan.group = last_group_ = group;
  move.plan.copies_records = letters_copy_records(shard_, host_, settings_of(group));
  std::int64_t left = kLettersAtOnce;
  visit_movable(group, window.archiving(), [&](Offset first, Offset last, const share::Window::Range& range) {
    last = std::min(last, first + left - 1);
    move.plan.letters.push_back(
        {first, last, range.state, range.deliveries, range.cause, 0, std::string(range.reason())});
    left -= last - first + 1;
    return left > 0;
  });
  LetterSteps::limit(move.plan, host_.partition().steps());
  // The sizes of the records show only when they are read. The plan then names those that fit.
  move.batch_bytes_max = target->batch_bytes_max;
}

// This broker's metadata may be behind. So a missing setting or topic never ends a record: it waits.
std::optional<RecordMover::Target> RecordMover::free_target(const std::string& group) {
  wake(kLookMs);
  if (group.empty() && host_.queue_settings().delays_jobs())
    return Target{host_.id(), limits::kMessageBytesMax};
  const metadata::Cluster& cluster = shard_.cluster();
  const std::string name =
      group.empty() ? host_.queue_settings().delivery_topic : settings_of(group).dead_letter_topic;
  if (!group.empty() && metadata::is_made_on_demand(cluster, name, shard_.options().group_defaults)) {
    create_target(name, false);
    return std::nullopt;
  }
  // A queue takes the letters of another queue without a setting, also after it was deleted and made anew.
  const bool joins_queues = host_.queue_settings().rules && metadata::queue_named(cluster, name) != nullptr;
  const auto topic = group.empty() || joins_queues ? metadata::delivery_target(cluster, name)
                                                   : metadata::dead_letter_target(cluster, name);
  if (!topic) {
    const std::string_view setting =
        group.empty() ? "delivery.topic or queue.enable" : metadata::kDeadLetterTopic;
    failed(name.empty() ? fmt::format("{} is not set any more; set it again", setting) : topic.error());
    return std::nullopt;
  }
  if (group.empty()) warn_of_other_partitions(**topic);
  return free_partition_of(**topic);
}

// The number of a key's partition here tells that in the target only if the target's count divides this topic's.
// An ordered queue places each key itself, and other queues promise no order.
void RecordMover::warn_of_other_partitions(const metadata::Topic& target) {
  if (has_warned_of_keys_) return;
  const auto own = shard_.cluster().partition(host_.id());
  if (!own || own->topic->partitions.size() % target.partitions.size() == 0) return;
  if (metadata::is_queue(target.configs)) return;
  has_warned_of_keys_ = true;
  log(LogLevel::kWarning,
      "Partition {}-{} delivers to the topic {}, which has {} partitions and not {}. A delayed message may miss "
      "the partition of its key. Give both topics the same number of partitions.",
      host_.name().topic, host_.name().partition, target.name, target.partitions.size(),
      own->topic->partitions.size());
}

std::optional<RecordMover::Target> RecordMover::free_partition_of(const metadata::Topic& topic) const {
  const auto& partitions = topic.partitions;
  const LogId id = partitions[static_cast<std::size_t>(host_.name().partition) % partitions.size()].log_id;
  if (has_move_to(id)) return std::nullopt;
  const auto bytes_max =
      static_cast<std::size_t>(topic_settings(topic.configs, shard_.options()).max_message_bytes);
  return Target{id, std::min(bytes_max, limits::kMessageBytesMax)};
}

void RecordMover::create_target(const std::string& topic, bool is_for_results) {
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (now_us < create_again_us_) return;
  const bool is_repeated = now_us < create_again_us_ + 2 * kLookMs * 1000;
  create_again_us_ = now_us + kLookMs * 1000;
  const auto proposed = shard_.create_target_topic(topic, is_for_results);
  if (!proposed || is_repeated)
    failed(fmt::format("the topic \"{}\" cannot be created: {}", topic,
                       proposed ? "the cluster has not taken it yet" : proposed.error()));
}

bool RecordMover::has_move(std::string_view group) const {
  return std::ranges::any_of(
      moves_, [&](const Move& move) { return move.plan.group == group && !move.plan.has_results(); });
}

void RecordMover::visit_movable(const std::string& group, const std::set<Offset>& ranges,
                                const VisitEnded& visit) const {
  const share::Window& window = *host_.partition().share_groups().find(group);
  const partition::Children& children = host_.partition().children();
  const share::OffsetSet none;
  const share::OffsetSet& open = group == children.group() ? children.open_offsets() : none;
  for (auto first = ranges.begin(); first != ranges.end();) {
    const share::Window::Range& range = window.ranges().at(*first);
    Offset at = *first;
    while (at <= range.last) {
      const auto run = open.next(at);
      if ((!run || run->first > at) &&
          !visit(at, run ? std::min(range.last, run->first - 1) : range.last, range))
        return;
      at = run && run->first <= range.last ? run->last + 1 : range.last + 1;
    }
    // A run of children may cover many ranges.
    const auto next = std::next(first);
    first = next == ranges.end() || *next >= at ? next : ranges.lower_bound(start_of_range(window, at));
  }
}

bool RecordMover::has_movable(const std::string& group, const std::set<Offset>& ranges) const {
  bool is_found = false;
  visit_movable(group, ranges, [&](Offset, Offset, const share::Window::Range&) {
    is_found = true;
    return false;
  });
  return is_found;
}

bool RecordMover::has_move_to(LogId target) const {
  return std::ranges::any_of(moves_, [&](const Move& move) { return move.plan.target == target; });
}

// One plan is kept free for due records.
bool RecordMover::has_room_for_letters() const {
  return moves_.size() + 1 < partition::kOpenPlansMax;
}

TopicId RecordMover::topic_id() const {
  const auto partition = shard_.cluster().partition(host_.id());
  return partition ? partition->topic->id : TopicId{};
}

// A partition that this broker has not heard of yet has a higher id than all that it knows.
bool RecordMover::is_deleted(LogId partition) const {
  return partition < shard_.cluster().next_log_id() && !shard_.cluster().partition(partition);
}

}  // namespace kontiki::broker
