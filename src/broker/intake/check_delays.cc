// The headers for delay and ttl must be readable, a delay must not break the order of a key, and the partition must have
// room for the records that will wait.

#include "broker/intake/checks.h"
#include "kafka/dead_letter.h"
#include "kafka/first_place.h"
#include "kafka/job_headers.h"
#include "partition/record_times.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker::intake {
namespace {

// A queue notes how far it has read only now and then, and few of its unread records wait.
bool has_room_to_wait(const Arrival& arrival, std::int64_t records) {
  const partition::Moves& moves = arrival.partition.moves();
  std::int64_t unread = arrival.partition.gaps().messages_in(
      std::max(moves.scheduled_end(), arrival.log_start), arrival.partition.log_end_offset());
  if (arrival.queue.delays_jobs()) unread = std::max<std::int64_t>(unread - partition::kUnnotedRecordsMax, 0);
  for (const partition::MovePlan& plan : moves.plans())
    if (plan.target == arrival.id) records += std::ssize(plan.due);
  return std::ssize(moves.waiting()) + unread + records <= partition::kWaitingRecordsMax;
}

bool has_name_header(const RecordBatchView::Record& record) {
  bool has_one = false;
  for_each_header(record, [&has_one](const RecordHeader& header) {
    has_one |= header.name == kDeliveryIdHeader || header.name == kafka::kUniqueIdHeader ||
               header.name == kafka::kLetterOffsetHeader || header.name == kafka::kFirstPlaceHeader ||
               kafka::is_token_header(header.name);
  });
  return has_one;
}

// A job that a merge or a mirror brings back has been added before.
bool would_be_overtaken(const OpenBatch& batch, const RecordBatchView::Record& record,
                        const partition::RecordTimes& times, const Arrival& arrival) {
  if (!arrival.queue.rules || !arrival.queue.rules->is_ordered || !record.key || !times.keeps_place)
    return false;
  const auto job = partition::JobTimes::of(arrival.id, batch.header(), record, times);
  return job.has_long_delay && (times.delivery_delay_ms || job.due_ms > arrival.now_ms) &&
         !kafka::last_header(record, kafka::kFirstPlaceHeader);
}

constexpr std::string_view kOvertakenRefusal =
    "the queue is ordered, and a job keeps its place through a delay of at most 15 minutes: shorten the delay, drop the "
    "key, or let later jobs of the key pass with keeps_place=false (`kontiki produce --no-keep-place`, or the header "
    "x-opt-keeps-place=false)";

}  // namespace

std::optional<Refusal> check_delays(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  const metadata::QueueSettings& topic = arrival.queue;
  const bool moves_all = !topic.delivery_topic.empty();
  const partition::ObeyedTimes obeyed{
      .delays = moves_all || topic.delays_jobs(), .ttl = topic.obeys_ttl(), .is_queue = topic.delays_jobs()};
  const bool sets_aside = obeyed.is_queue && !arrival.partition.moves().keeps_jobs_in_place();
  BadRecords bad;
  std::int64_t waiting = moves_all ? batch.header().record_count() : 0;
  facts.has_time_headers = false;
  facts.lacks_ids = true;
  batch.for_each([&](const OpenBatch::Record& record) {
    const auto times = partition::RecordTimes::of(record);
    if (times.has_other_headers && facts.lacks_ids) facts.lacks_ids = !has_name_header(record);
    facts.has_batch_headers |= times.has_batch_headers;
    facts.has_call_headers |= times.is_child;
    facts.has_priority_headers |= times.has_priority;
    facts.has_unique_id_headers |= times.has_unique_id;
    if (times.has_own_tries)
      facts.most_own_tries = std::max(facts.most_own_tries, kafka::own_tries_of(record));
    // The index has to read a follower, as it does a delayed job.
    if (times.is_follower) facts.has_time_headers = true;
    if (!times.has_headers) return;
    facts.has_time_headers = true;
    if (obeyed.is_queue && times.delivery_delay_ms) ++facts.relative_delays;
    if (sets_aside && partition::JobTimes::of(arrival.id, batch.header(), record, times).has_long_delay)
      ++waiting;
    if (auto mistake = partition::mistake_in_times(record, obeyed))
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord, std::move(mistake));
    else if (would_be_overtaken(batch, record, times, arrival))
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord, std::string(kOvertakenRefusal));
  });
  if (!bad.is_empty()) return std::move(bad).refusal();
  if (obeyed.is_queue && !arrival.partition.share_groups().has_room_to_park())
    return Refusal{kafka::ErrorCode::kNotEnoughReplicas,
                   "too many jobs wait in this partition: try later, or add partitions"};
  if (waiting > partition::kWaitingRecordsMax)
    return Refusal{kafka::ErrorCode::kMessageTooLarge,
                   fmt::format("the batch has {} delayed records; the limit is {}: send smaller batches",
                               waiting, partition::kWaitingRecordsMax)};
  if (waiting > 0 && arrival.room.is_full()) return arrival.room.refusal("delayed records");
  if (waiting > 0 && !has_room_to_wait(arrival, waiting))
    return Refusal{kafka::ErrorCode::kNotEnoughReplicas,
                   fmt::format("at most {} records wait in a partition: try later, or add partitions",
                               partition::kWaitingRecordsMax)};
  return std::nullopt;
}

}  // namespace kontiki::broker::intake
