#include "broker/queue/job_ids.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "broker/log/cursor.h"
#include "broker/queue/moves/delivery_id.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"
#include "kafka/first_place.h"
#include "kafka/job_result.h"
#include "kafka/messages/list_jobs.h"
#include "model/message_runs.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kUnreadMax = 4096;  // beyond, the last stretch grows over batches without ids
constexpr std::size_t kIdReadBytes = 64u << 10;
constexpr std::size_t kIdProbeBytes = 4u << 10;
// A step does about so much work. A record counts as 256, and four bytes as 1.
constexpr std::size_t kIdStepWork = 512u << 10;
constexpr std::size_t kIdRecordWork = 256;
constexpr std::int64_t kIdPauseMs = 2;  // between two steps for which no request waits
constexpr std::int64_t kIdGatherMs = 20;
constexpr std::int64_t kIdProbeMs = 500;
constexpr std::int64_t kIdReadAgainMs = 1'000;

// None: finished jobs stay for ever.
std::optional<std::int64_t> keep_ms_in(const PartitionHost& host) {
  const auto [shorter, longer] =
      std::minmax({host.replica()->retention().time_ms, host.queue_settings().retention_finished_ms});
  return shorter >= 0 ? shorter : longer >= 0 ? std::optional(longer) : std::nullopt;
}

std::optional<std::string> origin_of_letter(const RecordBatchView::Record& record) {
  if (!kafka::last_header(record, kafka::kLetterOffsetHeader)) return std::nullopt;
  const kafka::DeadLetter letter = kafka::read_dead_letter(record);
  return kafka::letter_origin(letter.topic, letter.partition, letter.offset);
}

}  // namespace

RecordNames RecordNames::of(const PartitionHost& host, const RecordBatchView::Record& record) {
  const auto header = kafka::last_header(record, kafka::kFirstPlaceHeader);
  const auto first = header ? header->value.transform(as_text) : std::nullopt;
  if (!host.queue_settings().takes_results) return {delivery_id(record), origin_of_letter(record), first};
  const auto job = kafka::ResultJob::of(record);
  if (!job) return {};
  return {record.key.transform(as_text), kafka::result_origin(job->partition, job->offset), first};
}

bool JobIds::is_kept_ready(const PartitionHost& host) {
  return host.queue_settings().rules || host.queue_settings().keeps_unfinished ||
         host.queue_settings().takes_results;
}

JobIds::JobIds(ShardContext& shard, PartitionHost& host)
    : shard_(shard),
      host_(host),
      waiters_(shard.deadlines()),
      timer_(shard.deadlines(), [this] { step(); }),
      wake_up_([this] {
        if (!shard_.is_stopped()) timer_.within(0);
      }) {}

JobIds::~JobIds() = default;

void JobIds::appended(const RecordBatchView& batch) {
  const bool lacks_ids =
      (batch.base_offset() == host_.batch_without_ids() && !host_.queue_settings().takes_results) ||
      batch.is_control();
  CHECK(noted_end_ <= batch.base_offset(), "the ids of a new batch are not known yet");
  note_unread(lacks_ids ? batch.base_offset() : offset_behind(batch));
  noted_end_ = offset_behind(batch);
}

void JobIds::applied() {
  note_unread(host_.partition().high_watermark());
}

// The next leader may have other batches at the offsets that are not committed.
void JobIds::lead_ended() {
  start_over_if_log_is_replaced();
  noted_end_ = std::min(noted_end_, host_.partition().high_watermark());
  while (!unread_.empty() && unread_.back().from >= noted_end_) unread_.pop_back();
  if (!unread_.empty()) unread_.back().end = std::min(unread_.back().end, noted_end_);
  wanted_end_ = Offset(0);
  waiters_.wake_ready();
}

void JobIds::note_unread(Offset end) {
  if (end <= noted_end_) return;
  const Offset from = std::exchange(noted_end_, end);
  if (unread_.empty() || (unread_.back().end < from && unread_.size() < kUnreadMax))
    unread_.push_back({from, end});
  unread_.back().end = end;
  if (is_reading_) return timer_.within(kIdGatherMs);
  if (probe_at_ || !is_kept_ready(host_)) return;
  probe_at_ = std::clamp(host_.retention_policy().unfinished_from(), from, end - 1);
  timer_.within(kIdProbeMs);
}

// A replica that is filled again may get offsets that it had passed.
void JobIds::start_over_if_log_is_replaced() {
  const Offset start = host_.log_start();
  const Offset committed = host_.partition().high_watermark();
  const bool is_replaced = start < seen_start_ || committed < seen_committed_;
  seen_start_ = start;
  seen_committed_ = committed;
  if (!is_replaced) return;
  index_ = {};
  unread_.clear();
  noted_end_ = Offset(0);
  applied();
}

bool JobIds::has_read(Offset end) {
  start_over_if_log_is_replaced();
  while (!unread_.empty()) {
    Unread& first = unread_.front();
    first.from = std::max(first.from, host_.log_start());
    if (first.from < first.end) return first.from >= end;
    unread_.pop_front();
  }
  return true;
}

bool JobIds::catch_up(Offset end) {
  is_reading_ = true;
  note_unread(end);
  wanted_end_ = std::max(wanted_end_, end);
  if (!has_read(end)) read();
  keep_budget();
  waiters_.wake_ready();
  return has_read(end);
}

void JobIds::await(Offset end, std::int64_t deadline_us, env::Task task) {
  const auto is_over = [this, end] {
    return !host_.serves() || has_read(end) || error_ != kafka::ErrorCode::kNone;
  };
  waiters_.add(deadline_us, is_over, std::move(task));
}

void JobIds::upkeep() {
  if (index_.size() == 0 && error_ == kafka::ErrorCode::kNone) return;
  error_ = kafka::ErrorCode::kNone;
  start_over_if_log_is_replaced();
  index_.forget_below(host_.log_start());
  prune_from_ = Offset(0);
  timer_.within(kIdPauseMs);
}

void JobIds::step() {
  // Each failed read is logged, so a follower tries again only at its next upkeep.
  if (shard_.is_stopped() || (!host_.serves() && error_ == kafka::ErrorCode::kKafkaStorageError)) return;
  if (prune_from_) prune();
  if (is_reading_)
    read();
  else if (probe_at_)
    probe();
  keep_budget();
  waiters_.wake_ready();
}

void JobIds::probe() {
  const Offset from = std::max(*probe_at_, host_.log_start());
  if (from >= host_.partition().high_watermark() && from < noted_end_) return timer_.within(kIdProbeMs);
  const Stretch stretch =
      Cursor(host_.partition_log(), from, Isolation::kReadUncommitted, &wake_up_).next_sound({kIdProbeBytes});
  if (stretch.pending) return;
  error_ = stretch.error;
  if (error_ == kafka::ErrorCode::kNotLeaderOrFollower) return timer_.within(kIdReadAgainMs);
  probe_at_.reset();
  const auto has_no_id = [this](const RecordBatchView::Record& record) {
    const RecordNames names = RecordNames::of(host_, record);
    is_reading_ |= names.id || names.origin || names.first_place;
    return !is_reading_;
  };
  for (const Entry& entry : stretch.batches)  // one that cannot be unpacked has no ids
    std::ignore = shard_.replicas().recent_batches().unpack_each(
        *RecordBatchView::parse(entry.payload.bytes()), limits::kRequestBytesMax, has_no_id);
  if (is_reading_) timer_.within(0);
}

void JobIds::read() {
  start_over_if_log_is_replaced();
  index_.forget_below(host_.log_start());
  const Offset committed = host_.partition().high_watermark();
  for (std::size_t work = 0; !has_read(committed); work += kIdRecordWork) {
    if (work >= kIdStepWork) return timer_.within(has_read(wanted_end_) ? kIdPauseMs : 0);
    Unread& unread = unread_.front();
    const Stretch stretch = Cursor(host_.partition_log(), unread.from, Isolation::kReadUncommitted, &wake_up_)
                                .next_sound({kIdReadBytes});
    error_ = stretch.error;
    if (stretch.pending) return;
    if (error_ != kafka::ErrorCode::kNone || stretch.end <= unread.from) return timer_.within(kIdReadAgainMs);
    for (const Entry& entry : stretch.batches)
      if (entry.header.base_offset < unread.end) work += add(entry, unread);
    unread.from = stretch.end;
  }
  if (!unread_.empty()) timer_.within(kIdGatherMs);
}

// The value is the work that was done. A batch that cannot be unpacked has no ids.
std::size_t JobIds::add(const Entry& entry, const Unread& unread) {
  const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
  if (batch.is_control()) return kIdRecordWork;
  const auto add_ids = [&](const RecordBatchView::Record& record) {
    const Offset offset = batch.base_offset() + record.offset_delta;
    if (offset < unread.from) return true;
    const RecordNames names = RecordNames::of(host_, record);
    if (names.id) index_.add(offset, share::hash_of_id(*names.id), entry.header.max_timestamp);
    if (names.first_place)
      index_.add(offset, share::hash_of_id(*names.first_place), entry.header.max_timestamp);
    if (names.origin) index_.add(offset, share::hash_of_id(*names.origin), entry.header.max_timestamp);
    return true;
  };
  const auto bytes = shard_.replicas().recent_batches().unpack_each(batch, limits::kRequestBytesMax, add_ids);
  return bytes.value_or(4 * kIdStepWork) / 4 + kIdRecordWork * static_cast<std::size_t>(batch.record_count());
}

void JobIds::keep_budget() {
  if (!host_.queue_settings().takes_results) return;
  StateBudget& budget = shard_.state_budget();
  while (true) {
    const std::size_t bytes = index_.bytes();
    budget.count_result_index(host_.id(), bytes);
    // The newest chunk stays, because the open one may have only a few results.
    const auto oldest = budget.is_result_index_too_large(bytes) ? index_.next_span(Offset(0)) : std::nullopt;
    if (!oldest || !index_.next_span(oldest->last + 1)) return;
    index_.forget_below(oldest->last + 1);
    if (!std::exchange(has_warned_, true))
      log(LogLevel::kWarning,
          "The indexes of results have used up half of state.memory.bytes. The oldest results in {} can be consumed, "
          "but no longer looked up. Shorten --results, or raise that setting.",
          host_.name().topic);
  }
}

// The log's start stays at the oldest unfinished job, while held segments lose the finished ones around it.
void JobIds::prune() {
  const auto span = index_.next_span(*prune_from_);
  prune_from_.reset();
  const std::string& topic = host_.name().topic;
  const share::Window* window = host_.partition().share_groups().find(
      host_.queue_settings().rules ? topic : kafka::redrive_group(topic));
  if (!span || window == nullptr) return;
  const auto keep_ms = keep_ms_in(host_);
  const bool is_held = span->last < host_.replica()->log_start().next_offset;
  const bool is_full = index_.size() > kIdsMax;
  if (!is_full && (!is_held || !keep_ms)) return;
  prune_from_ = span->last + 1;
  timer_.within(kIdPauseMs);
  if (!is_full && span->newest_ms >= shard_.clock().due_ms() - *keep_ms) return;
  const auto ended = is_full ? partition::RecentEnds::Since() : host_.retention_policy().kept_ends();
  std::int64_t unfinished = 0, kept = 0;
  for (const auto& [from, to] : MessageRuns(host_.partition().gaps(), span->first, span->last + 1)) {
    unfinished += window->unfinished_in(from, to);
    kept += ended.count(from, to);
  }
  if (std::cmp_less_equal(2 * (unfinished + kept), span->ids))
    index_.keep_only(*span, [&](Offset job) {
      if (kept > 0 && ended.next(job) == job) return true;
      return unfinished > 0 && window->part_from(job).state != share::State::kFinished;
    });
}

}  // namespace kontiki::broker
