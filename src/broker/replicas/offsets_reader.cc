#include "broker/replicas/offsets_reader.h"

#include "base/log.h"
#include "broker/replicas/reader_rules.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kOffsetsIdleUs = 600'000'000;  // twice Kafka's max.poll.interval.ms
constexpr std::size_t kRecordsPerLoad = 2000;         // a few milliseconds

}  // namespace

OffsetsReader::~OffsetsReader() {
  shard().deadlines().cancel(next_load_);
}

std::int64_t OffsetsReader::wall_ms() const {
  return shard().clock().wall_ms();
}

// A broker of the release before refuses every offset but 0, and that stops some readers for good. So the topic stays
// empty while such a broker can become its leader.
bool OffsetsReader::has_records() const {
  return shard().cluster().level() >= metadata::kLevelOfOffsetRecords;
}

// ---- the life of the log --------------------------------------------------------------------------------

const group::OffsetLog* OffsetsReader::open_log() {
  if (!host_.serves() || !has_records()) return nullptr;
  used_us_ = shard().clock().monotonic_us();
  if (topic_.log() == nullptr) {
    topic_.open();
    load();
  }
  return topic_.is_loading() ? nullptr : topic_.log();
}

void OffsetsReader::load() {
  next_load_ = Deadlines::Id::kNone;
  if (!topic_.is_loading()) return;
  topic_.load(kRecordsPerLoad, wall_ms());
  if (!topic_.is_loading()) return wake();
  next_load_ = shard().deadlines().after(1, [this] { load(); });
}

void OffsetsReader::close() {
  shard().deadlines().cancel(std::exchange(next_load_, Deadlines::Id::kNone));
  topic_.close();
  astray_.reset();
  has_warned_ = false;
}

// A fetch that waits without a log waits for the entry that opens this leader's term.
void OffsetsReader::applied() {
  if (topic_.log() == nullptr || topic_.log()->end() != woken_at_) wake();
}

void OffsetsReader::wake() {
  ++changes_;
  woken_at_ = topic_.log() == nullptr ? kNoOffset : topic_.log()->end();
  if (!purgatory_.empty()) wake_waiters(shard(), purgatory_);
}

void OffsetsReader::step_down() {
  close();
  wake();
}

void OffsetsReader::upkeep() {
  if (purgatory_.empty() && shard().clock().monotonic_us() - used_us_ >= kOffsetsIdleUs) close();
  topic_.drop_old_tombstones(wall_ms());
}

// ---- Fetch ----------------------------------------------------------------------------------------------

// An offset below the log is never refused, as in any compacted topic. Its reader gets the current state.
FetchAnswer OffsetsReader::fetch(const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                                 const PartitionReader::FetchLimits& limits) {
  FetchAnswer answer;
  auto& data = answer.data;
  data.partition_index = want.partition;
  data.high_watermark = -1;
  data.aborted_transactions.reset();
  data.error_code = check_epoch(host_.replica(), want.current_leader_epoch);
  if (data.error_code != kafka::ErrorCode::kNone) {
    redirect_fetch(shard(), host_.id(), data);
    return answer;
  }
  const Offset from(want.fetch_offset);
  const group::OffsetLog* log = open_log();
  if (log == nullptr) {
    answer.undecided = has_records() || from != Offset(0);
  } else if (from < Offset(0) || from > log->end()) {
    answer.undecided = !is_surely_astray(from);
    if (!answer.undecided) data.error_code = kafka::ErrorCode::kOffsetOutOfRange;
  }
  if (answer.undecided || data.error_code != kafka::ErrorCode::kNone) return answer;

  // Without records, every reader is at the end.
  data.high_watermark = data.last_stable_offset =
      log == nullptr || log->is_empty() ? from.value : log->end().value;
  data.log_start_offset = 0;
  if (isolation_level != 0) data.aborted_transactions.emplace();
  if (log == nullptr) return answer;
  warn_of_lost_tombstones(from);
  const std::size_t room =
      std::min(static_cast<std::size_t>(std::max(want.partition_max_bytes, 0)), limits.bytes_max);
  const std::int32_t epoch = leader_epoch_of(host_.replica()->term());
  auto read = log->read(from, std::min(room, limits.step_bytes), limits.whole_first, epoch);
  // A large group's record exceeds a step.
  if (read.more && read.bytes == 0 && room > limits.step_bytes) read = log->read(from, room, false, epoch);
  answer.batches = std::move(read.batches);
  answer.bytes = read.bytes;
  answer.next = read.next;
  answer.more = read.more;
  return answer;
}

// A leader that was replaced without knowing it is behind the readers of its successor.
bool OffsetsReader::is_surely_astray(Offset offset) {
  if (astray_ == offset) {
    astray_.reset();
    return true;
  }
  if (std::exchange(is_confirming_, true)) return false;
  host_.replica()->confirm_lead([this, offset](bool leads) {
    is_confirming_ = false;
    if (!leads) return;
    astray_ = offset;
    wake();
  });
  return false;
}

void OffsetsReader::warn_of_lost_tombstones(Offset from) {
  if (has_warned_ || !topic_.may_lack_tombstones(from)) return;
  has_warned_ = true;
  log(LogLevel::kInfo,
      "A reader of {}-{} continues at offset {}, which is older than the deletions that this broker remembers. It gets every current offset, but may keep a deleted one until it reads from the beginning.",
      host_.name().topic, host_.name().partition, from.value);
}

// ---- lookups --------------------------------------------------------------------------------------------

kafka::ListOffsetsResponse::Partition OffsetsReader::list_offsets(
    const kafka::ListOffsetsRequest::Partition& want, std::int16_t version) {
  using namespace lookup_time;
  kafka::ListOffsetsResponse::Partition answer{.partition_index = want.partition_index};
  answer.error_code = check_epoch(host_.replica(), want.current_leader_epoch);
  if (answer.error_code == kafka::ErrorCode::kNone && !is_understood(want.timestamp, version))
    answer.error_code = kafka::ErrorCode::kUnsupportedVersion;
  if (answer.error_code != kafka::ErrorCode::kNone) return answer;
  if (want.timestamp == kLatestTiered || want.timestamp == kEarliestPendingUpload) return answer;
  if (want.timestamp == kEarliest || want.timestamp == kEarliestLocal) {
    answer.offset = 0;
    return answer;
  }
  const group::OffsetLog* log = open_log();
  if (log == nullptr && has_records()) {
    answer.error_code = not_available_in(version);
    return answer;
  }
  // Readers wait for the record before the end, so a partition without records ends at 0.
  if (want.timestamp == kLatest) answer.offset = 0;
  if (log == nullptr || log->is_empty()) return answer;
  if (want.include_gaps) answer.gaps.push_back({0, log->first().value});
  if (want.timestamp == kLatest) {
    answer.offset = log->end().value;
  } else {
    const auto found =
        want.timestamp == kMaxTimestamp ? log->latest_by_time() : log->first_since(want.timestamp);
    if (!found) return answer;
    answer.offset = found->offset.value;
    answer.timestamp = found->time_ms;
  }
  answer.leader_epoch = leader_epoch_of(host_.replica()->term());
  return answer;
}

// No record is ever taken back. So an earlier epoch ends where this leader's records begin.
void OffsetsReader::end_of_epoch(const kafka::OffsetForLeaderEpochRequest::Partition& want,
                                 PartitionReader::EndOfEpochDone done) {
  kafka::OffsetForLeaderEpochResponse::Partition answer{.partition = want.partition};
  answer.error_code = check_epoch(host_.replica(), want.current_leader_epoch);
  const group::OffsetLog* log = answer.error_code == kafka::ErrorCode::kNone ? open_log() : nullptr;
  if (answer.error_code == kafka::ErrorCode::kNone && log == nullptr)
    answer.error_code = kafka::ErrorCode::kOffsetNotAvailable;
  if (log == nullptr) return done(answer);
  const std::int32_t epoch = leader_epoch_of(host_.replica()->term());
  if (want.leader_epoch >= 0 && want.leader_epoch <= epoch) {
    answer.leader_epoch = want.leader_epoch;
    answer.end_offset = (want.leader_epoch == epoch ? log->end() : log->first()).value;
  }
  host_.replica()->confirm_lead([answer, done = std::move(done)](bool leads) mutable {
    if (!leads)
      answer = {.error_code = kafka::ErrorCode::kNotLeaderOrFollower, .partition = answer.partition};
    done(answer);
  });
}

}  // namespace kontiki::broker
