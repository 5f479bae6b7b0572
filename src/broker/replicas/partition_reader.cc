#include "broker/replicas/partition_reader.h"

#include "base/log.h"
#include "broker/log/found_record.h"
#include "broker/replicas/rack_notes.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

// What a lookup may ask for instead of a time, and the first version of the request that may.
constexpr std::int64_t kLatest = -1;
constexpr std::int64_t kEarliest = -2;
constexpr std::int64_t kMaxTimestamp = -3;
constexpr std::int64_t kEarliestLocal = -4;
constexpr std::int64_t kLatestTiered = -5;
constexpr std::int64_t kEarliestPendingUpload = -6;

bool is_understood(std::int64_t timestamp, std::int16_t version) {
  switch (timestamp) {
    case kLatest:
    case kEarliest:
      return true;
    case kMaxTimestamp:
      return version >= 7;
    case kEarliestLocal:
      return version >= 8;
    case kLatestTiered:
      return version >= 9;
    case kEarliestPendingUpload:
      return version >= 11;
    default:
      return timestamp >= 0;
  }
}

bool has_no_records(const Slice& payload) {
  const auto batch = RecordBatchView::parse(payload.bytes());
  return batch && batch->record_count() == 0;
}

constexpr std::size_t kSkippedBytes = 128;  // that are read to skip a batch without records

}  // namespace

Offset PartitionReader::log_start() const {
  const Offset of_log = replica() == nullptr ? Offset(0) : replica()->log_start().next_offset;
  return std::max(of_log, partition_.log_start_offset());
}

void PartitionReader::wake() {
  ++changes_;
  if (purgatory_->empty()) return;
  // A task of its own, since a fetch reads from the replica; and one for all fetches of a shard.
  auto waiters = purgatory().take();
  for (auto at = waiters.begin(); at != waiters.end();) {
    const std::size_t number = at->shard;
    std::vector<std::uint64_t> fetches;
    for (; at != waiters.end() && at->shard == number; ++at) fetches.push_back(at->fetch);
    shard().wake_fetches(number, std::move(fetches));
  }
}

void PartitionReader::role_changed() {
  if (rare_ == nullptr) return;
  rare_->astray.clear();
  rare_->emptied.clear();
  rare_->rack_notes.reset();
}

void PartitionReader::upkeep() {
  if (purgatory_->empty()) purgatory_.reset();
  if (rare_ == nullptr) return;
  if (rare_->rack_notes != nullptr && !std::exchange(rare_->rack_notes->is_used, false))
    rare_->rack_notes.reset();
  if (rare_->astray.empty() && rare_->loads.is_empty() && rare_->emptied.empty() &&
      rare_->rack_notes == nullptr)
    rare_.reset();
}

RackNotes& PartitionReader::rack_notes() {
  auto& notes = rare().rack_notes;
  if (notes == nullptr) notes = std::make_shared<RackNotes>();
  notes->is_used = true;
  return *notes;
}

PartitionReader::Rare& PartitionReader::rare() {
  if (rare_ == nullptr) rare_ = std::make_shared<Rare>();
  return *rare_;
}

kafka::ErrorCode PartitionReader::check_leader(std::int32_t current_leader_epoch) const {
  if (!host_.leads()) return kafka::ErrorCode::kNotLeaderOrFollower;
  if (current_leader_epoch < 0) return kafka::ErrorCode::kNone;
  const std::int32_t epoch = leader_epoch_of(replica()->term());
  if (current_leader_epoch < epoch) return kafka::ErrorCode::kFencedLeaderEpoch;
  if (current_leader_epoch > epoch) return kafka::ErrorCode::kUnknownLeaderEpoch;
  return kafka::ErrorCode::kNone;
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
  if (data.error_code == kafka::ErrorCode::kNotLeaderOrFollower ||
      data.error_code == kafka::ErrorCode::kFencedLeaderEpoch) {
    const bool is_elsewhere = data.error_code == kafka::ErrorCode::kNotLeaderOrFollower;
    const ShardContext::Leader leader =
        is_elsewhere ? shard().other_leader_of(host_.id()) : shard().leader_of(host_.id());
    if (leader.node != kNoNode) data.current_leader = {leader.node.value, leader_epoch_of(leader.term)};
  }
  // The client knows a later epoch: this leader was replaced, or the topic is a new one under an old name. On
  // UNKNOWN_LEADER_EPOCH the Java consumer would ask here again and again until its metadata is old.
  if (data.error_code == kafka::ErrorCode::kUnknownLeaderEpoch)
    data.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
  if (data.error_code != kafka::ErrorCode::kNone) return answer;
  // A leader that has not applied its whole log knows neither how far consumers may read nor what was deleted.
  answer.undecided = !serves();
  if (answer.undecided) return answer;

  const Offset offset(want.fetch_offset);
  const Offset high_watermark = partition_.high_watermark();
  tell_watermarks(isolation_level, data);

  if (diverges(want)) {
    answer.undecided = !is_surely_astray(offset);
    if (answer.undecided) return answer;
    const auto end = partition_.end_offset_for_epoch(want.last_fetched_epoch);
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
  const Offset end = isolation_level == 0 ? high_watermark : last_stable_offset();
  if (offset < end) read(want, limits, end, answer);
  return answer;
}

void PartitionReader::tell_watermarks(std::int8_t isolation_level,
                                      kafka::FetchResponse::Partition& data) const {
  data.high_watermark = partition_.high_watermark().value;
  data.last_stable_offset = last_stable_offset().value;
  data.log_start_offset = log_start().value;
  if (isolation_level != 0) data.aborted_transactions.emplace();
}

// The applied log does not have the consumer's last record in the epoch that the consumer names.
bool PartitionReader::diverges(const kafka::FetchRequest::Partition& want) const {
  if (want.last_fetched_epoch < 0) return false;
  const auto end = partition_.end_offset_for_epoch(want.last_fetched_epoch);
  return end.end_offset == kNoOffset || end.leader_epoch < want.last_fetched_epoch ||
         end.end_offset < Offset(want.fetch_offset);
}

// Retention may have taken the first records of what is open.
Offset PartitionReader::last_stable_offset() const {
  return std::max(partition_.last_stable_offset(), std::min(log_start(), partition_.high_watermark()));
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
  for (const auto& one : partition_.transactions().aborted_among(batches, answer.named))
    answer.data.aborted_transactions->push_back(
        {.producer_id = one.producer.value, .first_offset = one.first_offset.value});
}

void PartitionReader::read(const kafka::FetchRequest::Partition& want, const FetchLimits& limits, Offset end,
                           FetchAnswer& answer) {
  const Offset offset(want.fetch_offset);
  const auto of_partition = static_cast<std::size_t>(std::max(want.partition_max_bytes, 0));
  const std::size_t limit = std::min(of_partition, limits.bytes_max);
  answer.more = true;
  if (limit == 0 && !limits.whole_first) return;
  const Offset from = behind_emptied(offset);
  const bool keeps = rare_ == nullptr || !rare_->loads.is_futile(offset);
  if (const auto same = rare_ == nullptr ? nullptr : rare_->loads.for_offset(offset);
      keeps && same) {  // to look again costs as much as to read
    answer.missing = Missing{same->piece, true};
    return;
  }
  auto entries = replica()->read_from_offset(from, std::min(limit, limits.step_bytes),
                                             keeps ? storage::Wait::kNo : storage::Wait::kForDevice);
  if (!entries && entries.error().code == storage::ErrorCode::kNotCached) {
    storage::Piece& piece = *entries.error().piece;
    auto load = rare().loads.covering(piece);
    if (load == nullptr && rare_->loads.may_load_ahead()) load = begin_load(offset, piece);
    answer.missing = Missing{std::move(piece), load != nullptr};
    return;
  }
  if (rare_ != nullptr) rare_->loads.was_read(offset);
  if (!entries) {
    // The log's start may have moved between the check and the read.
    const bool gone = entries.error().code == storage::ErrorCode::kNotFound;
    answer.data.error_code =
        gone ? kafka::ErrorCode::kOffsetOutOfRange : kafka::ErrorCode::kKafkaStorageError;
    if (!gone)
      log(LogLevel::kError, "Partition {}-{}: cannot read offset {}: {}", host_.name().topic,
          host_.name().partition, want.fetch_offset, entries.error().message);
    return;
  }
  Offset read_to = from;
  for (Entry& entry : *entries) {
    if (entry.header.base_offset >= end) break;
    const std::size_t size = entry.payload.size();
    if (has_no_records(entry.payload)) {
      answer.skipped_bytes += kSkippedBytes;
    } else {
      const bool fits = answer.bytes + size <= limit;
      if (!fits && !(limits.whole_first && answer.batches.empty())) {
        answer.too_large = true;
        return;
      }
      answer.bytes += size;
      answer.next = entry.header.next_offset();
      answer.batches.push_back(std::move(entry.payload));
    }
    read_to = entry.header.next_offset();
  }
  if (answer.batches.empty() && read_to > from) note_emptied(from, read_to);
  answer.more = read_to > from && read_to < end;
}

// Compaction may leave thousands of batches in a row without a record. Clients never get to see one: some
// take an answer without records for one that was cut short. So it is remembered here where to read on.
Offset PartitionReader::behind_emptied(Offset offset) const {
  if (rare_ == nullptr) return offset;
  const auto& emptied = rare_->emptied;
  auto next = emptied.upper_bound(offset);
  return next == emptied.begin() ? offset : std::max(offset, (--next)->second);
}

void PartitionReader::note_emptied(Offset from, Offset to) {
  auto& emptied = rare().emptied;
  for (auto& [begin, end] : emptied)
    if (end == from) {
      end = to;
      return;
    }
  if (emptied.size() >= kEmptiedMax) emptied.clear();
  emptied.emplace(from, to);
}

void PartitionReader::load(Offset offset, const Missing& missing, env::Task then) {
  auto load = rare().loads.covering(missing.piece);
  if (load == nullptr && missing.is_loading) return then();  // it has come in the meantime
  if (load == nullptr) load = begin_load(offset, missing.piece);
  load->waiting.push_back(std::move(then));
}

std::shared_ptr<ColdLoads::Load> PartitionReader::begin_load(Offset offset, const storage::Piece& piece) {
  auto load = rare().loads.begin(offset, piece);
  replica()->load(piece, [kept = rare_, load] {
    kept->loads.end(load);
    for (env::Task& task : load->waiting) task();  // also if the partition is gone
  });
  return load;
}

// ---- ListOffsets ----------------------------------------------------------------------------------------

kafka::ListOffsetsResponse::Partition PartitionReader::list_offsets(
    const kafka::ListOffsetsRequest::Partition& want, std::int16_t version, std::int8_t isolation_level) {
  kafka::ListOffsetsResponse::Partition answer{.partition_index = want.partition_index};
  answer.error_code = check_leader(want.current_leader_epoch);
  if (answer.error_code != kafka::ErrorCode::kNone) return answer;
  if (!is_understood(want.timestamp, version)) {
    answer.error_code = kafka::ErrorCode::kUnsupportedVersion;
    return answer;
  }
  if (want.timestamp == kLatestTiered || want.timestamp == kEarliestPendingUpload)
    return answer;  // -1: nothing is kept anywhere else
  if (!serves()) {
    // The start and the watermark may still lie below what an earlier leader told.
    answer.error_code =
        version >= 5 ? kafka::ErrorCode::kOffsetNotAvailable : kafka::ErrorCode::kLeaderNotAvailable;
    return answer;
  }
  if (want.timestamp == kEarliest || want.timestamp == kEarliestLocal) {
    answer.offset = log_start().value;
    answer.leader_epoch = partition_.leader_epoch_of_offset(log_start());
    return answer;
  }
  const Offset end = isolation_level == 0 ? partition_.high_watermark() : last_stable_offset();
  if (want.timestamp == kLatest) {
    answer.offset = end.value;
    answer.leader_epoch = leader_epoch_of(replica()->term());
    return answer;
  }
  answer.error_code = find_timestamp(want.timestamp, answer);
  if (answer.offset >= end.value) answer = {.partition_index = want.partition_index};  // undecided
  return answer;
}

// A batch that deletion has cut in two may have nothing left of what it is found for: then the next is
// looked at as well.
kafka::ErrorCode PartitionReader::find_timestamp(std::int64_t timestamp,
                                                 kafka::ListOffsetsResponse::Partition& answer) {
  const bool newest = timestamp == kMaxTimestamp;
  const Effort effort{shard().options().limits.decompressed_bytes_max, shard().decompression(),
                      shard().clock().monotonic_us()};
  std::optional<FoundRecord> best;
  for (Offset from = log_start();;) {
    const auto found =
        newest ? replica()->find_max_timestamp(from) : replica()->find_timestamp(timestamp, from);
    if (!found) {
      log(LogLevel::kError, "Partition {}-{}: cannot look up a timestamp: {}", host_.name().topic,
          host_.name().partition, found.error().message);
      return kafka::ErrorCode::kKafkaStorageError;
    }
    if (!*found) break;
    auto record =
        newest ? newest_record(**found, from, effort) : first_record_since(**found, timestamp, from, effort);
    const bool cut = (*found)->header.base_offset < from;
    if (!record && !cut) record = whole_batch(**found, from);  // its header promised more than it holds
    if (record && (!best || record->timestamp > best->timestamp)) best = record;
    if (!cut || (best && !newest)) break;
    from = (*found)->header.next_offset();
  }
  if (!best) return kafka::ErrorCode::kNone;  // -1 and -1: there is none
  answer.offset = best->offset.value;
  answer.timestamp = best->timestamp;
  answer.leader_epoch = partition_.leader_epoch_of_offset(best->offset);
  return kafka::ErrorCode::kNone;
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
          const auto end = partition_.end_offset_for_epoch(epoch);
          answer.leader_epoch = end.leader_epoch;
          answer.end_offset = end.end_offset.value;
        } else {
          answer.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
        }
        done(answer);
      });
}

}  // namespace kontiki::broker
