#include "broker/replicas/partition_reader.h"

#include "broker/replicas/held_markers.h"
#include "broker/replicas/rack_notes.h"
#include "broker/replicas/reader_rules.h"
#include "broker/shard/shard_context.h"
#include "multiraft/repair/entry_fetcher.h"
#include "partition/skips.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

// Kafka's clients repeat a fetch after KAFKA_STORAGE_ERROR in silence, which is right only while a repair may come. They
// pass CORRUPT_MESSAGE to the application. They ignore snapshot_id, which tells Kontiki's readers where to go on.
void name_loss(std::optional<Offset> end_of_loss, kafka::FetchResponse::Partition& data) {
  if (!end_of_loss) return;
  data.error_code = kafka::ErrorCode::kCorruptMessage;
  data.snapshot_id.end_offset = end_of_loss->value;
}

bool is_stranded(const ShardContext& shard, LogId log_id) {
  return shard.stranded().contains(log_id) && shard.leader_of(log_id).node == kNoNode;
}

}  // namespace

void PartitionReader::wake() {
  ++changes_;
  if (!purgatory_->empty()) wake_waiters(shard(), purgatory());
}

bool PartitionReader::wake_one_of_several() {
  if (purgatory_->size() < 2) return false;
  const FetchWaiter first = purgatory().take_at(shard().prng().below(purgatory_->size()));
  shard().wake_fetches(first.shard, {first.fetch});
  return true;
}

void PartitionReader::role_changed() {
  partition_log().role_changed();
  if (rare_ == nullptr) return;
  rare_->astray.clear();
  rare_->rack_notes.reset();
}

void PartitionReader::upkeep() {
  if (purgatory_->empty()) purgatory_.reset();
  partition_log().upkeep();
  if (rare_ == nullptr) return;
  if (rare_->rack_notes != nullptr && !std::exchange(rare_->rack_notes->is_used, false))
    rare_->rack_notes.reset();
  if (rare_->astray.empty() && rare_->rack_notes == nullptr) rare_.reset();
}

RackNotes& PartitionReader::rack_notes() {
  auto& notes = rare().rack_notes;
  if (notes == nullptr) notes = std::make_shared<RackNotes>();
  notes->is_used = true;
  return *notes;
}

PartitionReader::Rare& PartitionReader::rare() {
  if (rare_ == nullptr) rare_ = std::make_unique<Rare>();
  return *rare_;
}

kafka::ErrorCode PartitionReader::check_leader(std::int32_t current_leader_epoch) const {
  return check_epoch(replica(), current_leader_epoch);
}

// ---- Fetch ----------------------------------------------------------------------------------------------

FetchAnswer PartitionReader::fetch(const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                                   const FetchLimits& limits) {
  FetchAnswer answer;
  auto& data = answer.data;
  data.partition_index = want.partition;
  data.high_watermark = -1;
  data.aborted_transactions.reset();
  data.error_code = check_leader(want.current_leader_epoch);
  if (data.error_code != kafka::ErrorCode::kNone && is_stranded(shard(), host_.id()))
    data.error_code = kafka::ErrorCode::kCorruptMessage;
  if (data.error_code != kafka::ErrorCode::kNone) {
    redirect_fetch(shard(), host_.id(), data);
    return answer;
  }
  // A leader that has not applied its whole log knows neither how far consumers may read nor what was deleted.
  answer.undecided = !serves();
  if (answer.undecided && shard().raft().entry_fetcher().is_stopped_by_loss(*replica())) {
    answer.undecided = false;
    data.error_code = kafka::ErrorCode::kCorruptMessage;
    return answer;
  }
  if (answer.undecided) return answer;

  const Offset offset(want.fetch_offset);
  tell_watermarks(isolation_level, data);

  if (diverges(want)) {
    answer.undecided = !is_surely_astray(offset);
    if (answer.undecided) return answer;
    const auto end = state().end_offset_for_epoch(want.last_fetched_epoch);
    if (end.end_offset == kNoOffset)
      data.error_code = kafka::ErrorCode::kOffsetOutOfRange;
    else
      data.diverging_epoch = {end.leader_epoch, end.end_offset.value};
    return answer;
  }
  if (offset > replica()->next_offset()) answer.undecided = !is_surely_astray(offset);
  if (answer.undecided) return answer;
  if (offset < log_start() || offset > replica()->next_offset()) {
    data.error_code = kafka::ErrorCode::kOffsetOutOfRange;
    return answer;
  }
  read(want, isolation_level, limits, answer);
  return answer;
}

void PartitionReader::tell_watermarks(std::int8_t isolation_level,
                                      kafka::FetchResponse::Partition& data) const {
  data.high_watermark = state().high_watermark().value;
  data.last_stable_offset = partition_log().end(Isolation::kReadCommitted).value;
  data.log_start_offset = log_start().value;
  if (isolation_level != 0) data.aborted_transactions.emplace();
}

// The applied log does not have the consumer's last record in the epoch that the consumer names.
bool PartitionReader::diverges(const kafka::FetchRequest::Partition& want) const {
  if (want.last_fetched_epoch < 0) return false;
  const auto end = state().end_offset_for_epoch(want.last_fetched_epoch);
  return end.end_offset == kNoOffset || end.leader_epoch < want.last_fetched_epoch ||
         end.end_offset < Offset(want.fetch_offset);
}

// A leader that was replaced without knowing it may be behind its consumers, and one that is told so would
// begin elsewhere. So the fetch waits until the lead is confirmed.
bool PartitionReader::is_surely_astray(Offset offset) {
  auto& astray = rare().astray;
  const auto asked = astray.find(offset);
  const std::int64_t now = shard().clock().monotonic_us();
  if (asked != astray.end() && asked->second) {
    const bool is_sure = now - *asked->second < kSureUs;
    astray.erase(asked);  // the next time may be another leader's
    if (is_sure) return true;
  } else if (asked != astray.end()) {
    return false;
  }
  if (astray.size() >= kAstrayMax) astray.clear();
  astray.emplace(offset, std::nullopt);
  replica()->confirm_lead([this, offset](bool leads) {
    auto& asked_for = rare().astray;
    const auto waiting = asked_for.find(offset);
    if (waiting == asked_for.end()) return;
    if (!leads) {
      // To ask again is of use when the term is open or another leads, and that wakes whoever waits.
      asked_for.erase(waiting);
      return;
    }
    waiting->second = shard().clock().monotonic_us();
    wake();
  });
  return false;
}

void PartitionReader::name_aborted(FetchAnswer& answer, std::size_t from) const {
  if (!answer.data.aborted_transactions) return;
  const auto batches = std::span(answer.batches).subspan(from);
  for (const auto& one : state().transactions().aborted_among(batches, answer.named))
    answer.data.aborted_transactions->push_back(
        {.producer_id = one.producer.value, .first_offset = one.first_offset.value});
}

void PartitionReader::read(const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                           const FetchLimits& limits, FetchAnswer& answer) const {
  const auto of_partition = static_cast<std::size_t>(std::max(want.partition_max_bytes, 0));
  Cursor cursor(partition_log(), Offset(want.fetch_offset), isolation_of(isolation_level != 0));
  Stretch stretch =
      cursor.next({limits.step_bytes, std::min(of_partition, limits.bytes_max), limits.whole_first});
  if (const LogStart start = replica()->log_start();
      Offset(want.fetch_offset) < start.next_offset || stretch.batches.empty())
    add_held_markers(stretch, Offset(want.fetch_offset), isolation_of(isolation_level != 0), start, state());
  answer.data.error_code = stretch.error;
  if (stretch.error == kafka::ErrorCode::kKafkaStorageError)
    name_loss(shard().raft().entry_fetcher().end_of_loss(host_.id(), stretch.end), answer.data);
  answer.is_downloading = stretch.pending && stretch.pending->is_download();
  if (!answer.is_downloading) answer.pending = stretch.pending;
  answer.batches.reserve(stretch.batches.size());
  for (Entry& entry : stretch.batches) answer.batches.push_back(std::move(entry.payload));
  answer.bytes = stretch.bytes;
  answer.skipped_bytes = stretch.skipped_bytes;
  answer.next = stretch.end;
  answer.more = stretch.more;
  answer.too_large = stretch.too_large;
}

// ---- ListOffsets ----------------------------------------------------------------------------------------

kafka::ListOffsetsResponse::Partition PartitionReader::list_offsets(
    const kafka::ListOffsetsRequest::Partition& want, std::int16_t version, std::int8_t isolation_level,
    OffsetSearch& search) {
  using namespace lookup_time;
  search.pending.reset();
  kafka::ListOffsetsResponse::Partition answer{.partition_index = want.partition_index};
  answer.error_code = check_leader(want.current_leader_epoch);
  if (answer.error_code != kafka::ErrorCode::kNone && is_stranded(shard(), host_.id())) {
    if (want.timestamp == kEarliest)
      return {.partition_index = want.partition_index, .offset = log_start().value};
    // librdkafka passes this error of a lookup to the application.
    answer.error_code = kafka::ErrorCode::kUnknownServerError;
  }
  if (answer.error_code != kafka::ErrorCode::kNone) return answer;
  if (!is_understood(want.timestamp, version)) {
    answer.error_code = kafka::ErrorCode::kUnsupportedVersion;
    return answer;
  }
  const bool is_of_tier = want.timestamp == kLatestTiered || want.timestamp == kEarliestPendingUpload;
  if (is_of_tier && !state().is_tiered()) return answer;  // -1: nothing is kept anywhere else
  // A new consumer of a stopped partition must get as far as the fetch that reports the loss.
  if (!serves() &&
      !(want.timestamp == kEarliest && shard().raft().entry_fetcher().is_stopped_by_loss(*replica()))) {
    // The start and the watermark may still lie below what an earlier leader told.
    answer.error_code = not_available_in(version);
    return answer;
  }
  if (want.include_gaps)
    for (const OffsetGap& gap : state().gaps().all()) answer.gaps.push_back({gap.from.value, gap.to.value});
  const Offset local_start = partition_log().local_start();
  if (state().awaits_objects() &&
      (is_of_tier || (want.timestamp == kEarliest && log_start() < local_start))) {
    answer.error_code = kafka::ErrorCode::kKafkaStorageError;
    return answer;
  }
  if (want.timestamp == kLatestTiered && state().tier().rows().empty()) return answer;
  if (is_of_tier || want.timestamp == kEarliest || want.timestamp == kEarliestLocal) {
    const Offset tier_end = state().tier().end();
    const Offset offset = want.timestamp == kEarliest        ? log_start()
                          : want.timestamp == kEarliestLocal ? local_start
                          : want.timestamp == kLatestTiered  ? tier_end - 1
                                                             : std::max(tier_end, local_start);
    answer.offset = offset.value;
    answer.leader_epoch = state().leader_epoch_of_offset(offset);
    return answer;
  }
  const Offset end = partition_log().end(isolation_of(isolation_level != 0));
  if (want.timestamp == kLatest) {
    answer.offset = end.value;
    answer.leader_epoch = leader_epoch_of(replica()->term());
    return answer;
  }
  if (!search.lookup)
    search.lookup =
        want.timestamp == kMaxTimestamp ? TimeLookup::newest_record() : TimeLookup::since(want.timestamp);
  const TimeLookup::Step step = search.lookup->next(partition_log());
  search.pending = step.pending;
  answer.error_code = step.error;
  if (!step.found || step.found->offset >= end)
    return answer;  // -1 and -1: there is none, or it is undecided
  answer.offset = (want.whole_batch ? step.found->batch : step.found->offset).value;
  answer.timestamp = step.found->timestamp;
  answer.leader_epoch = state().leader_epoch_of_offset(step.found->offset);
  return answer;
}

// ---- OffsetForLeaderEpoch -------------------------------------------------------------------------------

// A leader that was replaced without knowing it does not know the epochs since, and consumers that have read
// in them would begin somewhere else.
void PartitionReader::end_of_epoch(const kafka::OffsetForLeaderEpochRequest::Partition& want,
                                   EndOfEpochDone done) {
  kafka::OffsetForLeaderEpochResponse::Partition answer{.partition = want.partition};
  answer.error_code = check_leader(want.current_leader_epoch);
  // The end may still lie below what an earlier leader told.
  if (answer.error_code == kafka::ErrorCode::kNone && !serves())
    answer.error_code = kafka::ErrorCode::kOffsetNotAvailable;
  if (answer.error_code != kafka::ErrorCode::kNone) return done(answer);
  replica()->confirm_lead(
      [this, answer, epoch = want.leader_epoch, done = std::move(done)](bool leads) mutable {
        if (leads) {
          const auto end = partition::epoch_end_for_consumer(state(), replica()->term(), epoch);
          answer.leader_epoch = end.leader_epoch;
          answer.end_offset = end.end_offset.value;
        } else {
          answer.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
        }
        done(answer);
      });
}

}  // namespace kontiki::broker
