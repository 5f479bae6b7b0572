#include "commands/sending/batch_buffer.h"

#include "base/limits.h"
#include "commands/sending/sender.h"
#include "model/batch_format.h"

#include <algorithm>
#include <iterator>
#include <random>

namespace kontiki::commands {
namespace {

constexpr std::size_t kPackedRecordsMax = 10'000;
constexpr std::int64_t kPackingUsMax = 1'000'000;  // the timeout of a batch counts from its last record
constexpr std::int64_t kPartitionTurnUs = 10'000;
constexpr std::size_t kContentBytesMax = limits::kRequestBytesMax - 512;

std::size_t content_bytes_of(const records::RecordView& record) {
  std::size_t bytes = batch_format::nullable_bytes(record.key.transform(as_bytes)) +
                      batch_format::nullable_bytes(record.value.transform(as_bytes)) +
                      batch_format::varint_bytes(std::ssize(record.headers));
  for (const auto& [name, value] : record.headers)
    bytes += batch_format::header_bytes(name, value.transform(as_bytes));
  return bytes;
}

std::byte* put_content(std::byte* out, const records::RecordView& record) {
  out = batch_format::put_nullable(out, record.key.transform(as_bytes));
  out = batch_format::put_nullable(out, record.value.transform(as_bytes));
  out = batch_format::put_varint(out, std::ssize(record.headers));
  for (const auto& [name, value] : record.headers)
    out = batch_format::put_header(out, name, value.transform(as_bytes));
  return out;
}

}  // namespace

BatchBuffer::BatchBuffer(const env::Clock& clock, std::int64_t linger_us, std::function<void()> wake,
                         std::size_t batch_bytes_max)
    : clock_(clock),
      linger_us_(linger_us),
      wake_(std::move(wake)),
      batch_bytes_max_(batch_bytes_max),
      turn_(std::random_device()()) {}

std::int32_t BatchBuffer::partition_in_turn(std::int64_t now_us, std::size_t bytes) {
  turn_bytes_ += bytes;
  if (!partition_of_turn_ || now_us - turn_since_us_ >= kPartitionTurnUs || turn_bytes_ > kPackedBytesMax) {
    partition_of_turn_ = kafka_client::partition_in_turn(*topic_, ++turn_);
    turn_since_us_ = now_us;
    turn_bytes_ = bytes;
  }
  return *partition_of_turn_;
}

std::size_t BatchBuffer::add(const records::RecordView& record) {
  const std::size_t bytes = content_bytes_of(record);
  const std::int64_t timestamp_ms = record.timestamp_ms > 0 ? record.timestamp_ms : clock_.wall_ms();
  const std::int64_t now_us = clock_.monotonic_us();
  std::unique_lock lock(mutex_);
  if (bytes > kContentBytesMax) {  // a broker would close the connection without a reason
    outcomes_.push_back({.messages = 1,
                         .content_bytes = bytes,
                         .error = kafka::ErrorCode::kMessageTooLarge,
                         .reason = "the message does not fit into a request"});
    has_report_ = true;
    return bytes;
  }
  const std::int32_t number = record.partition >= 0 ? record.partition : partition_in_turn(now_us, bytes);
  if (number >= std::ssize(partitions_)) partitions_.resize(number + 1);
  auto& [batches, latest_bytes] = partitions_[number];
  const auto has_room = [&](const PackedBatch& batch) {
    return batch.records.count() < kPackedRecordsMax && now_us - batch.first_us < kPackingUsMax &&
           batch.records.bytes_with(timestamp_ms, bytes) <= batch_bytes_max_;
  };
  bool wakes = false;
  if (batches.empty() || !has_room(batches.back())) {
    wakes = !std::exchange(is_watched_, true) || !batches.empty();
    const std::size_t bytes_expected = std::min(latest_bytes + latest_bytes / 8, kPackedBytesMax);
    batches.push_back({.records = RecordBatchBuilder(bytes_expected), .first_us = now_us});
  }
  PackedBatch& batch = batches.back();
  batch.records.add(timestamp_ms, bytes, [&record](std::byte* out) { return put_content(out, record); });
  batch.content_bytes += bytes;
  batch.last_us = now_us;
  latest_bytes = batch.records.bytes();
  is_flushed_ = false;
  lock.unlock();
  if (wakes) wake_();
  return bytes;
}

void BatchBuffer::end_lingering() {
  std::unique_lock lock(mutex_);
  if (std::exchange(is_flushed_, true)) return;
  lock.unlock();
  wake_();
}

std::vector<SettledBatch> BatchBuffer::take_outcomes(std::chrono::milliseconds patience,
                                                     StreamCondition& condition) {
  if (patience.count() == 0 && !has_report_) return {};
  std::unique_lock lock(mutex_);
  reported_.wait_for(lock, patience, [this] { return has_report_.load(); });
  has_report_ = false;
  condition = condition_;
  return std::exchange(outcomes_, {});
}

BatchBuffer::Taken BatchBuffer::take(const std::function<bool(std::int32_t)>& is_wanted) {
  const std::lock_guard lock(mutex_);
  const std::int64_t now_us = clock_.monotonic_us();
  Taken taken;
  for (std::int32_t number = 0; number < std::ssize(partitions_); ++number) {
    auto& batches = partitions_[number].batches;
    if (batches.empty() || !is_wanted(number)) continue;
    if (batches.size() == 1 && !is_flushed_ && now_us - batches.front().first_us < linger_us_) {
      taken.lingers = true;
      continue;
    }
    taken.batches.emplace_back(number, std::move(batches.front()));
    batches.pop_front();
  }
  is_watched_ = taken.lingers;
  return taken;
}

void BatchBuffer::report(std::vector<SettledBatch> outcomes, const StreamCondition& condition) {
  std::unique_lock lock(mutex_);
  if (outcomes.empty() && condition == condition_) return;
  std::ranges::move(outcomes, std::back_inserter(outcomes_));
  condition_ = condition;
  has_report_ = true;
  lock.unlock();
  reported_.notify_one();
}

void BatchBuffer::spread_over(kafka_client::TopicRef topic) {
  const std::lock_guard lock(mutex_);
  topic_ = std::move(topic);
}

}  // namespace kontiki::commands
