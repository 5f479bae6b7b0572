#include "kafka_client/produce/producer.h"

#include "base/limits.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/produce.h"
#include "model/marked_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <ranges>
#include <span>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using Produced = kafka::ProduceResponse::Partition;

constexpr std::size_t kPartsAtOnce = 16;
constexpr std::size_t kSplitRecordsMax = 1000;
constexpr std::size_t kSequencesMax = 10'000;  // a producer that has written to more partitions is replaced
constexpr std::int32_t kProduceMs = 5000;
constexpr std::int32_t kThrottleMsMax = 3'600'000;
constexpr std::int64_t kDeniedPauseUs = 500 * kMillisecondUs;
constexpr std::int64_t kSlowFailureUs = kSecondUs;
constexpr std::string_view kOnlySharedBatch =
    "send this record again, since it only shared a batch with one that is refused: ";

Task<ProducerState> take_producer(Client& client, const kafka::MetadataResponse::Topic& topic) {
  auto& idle = client.idle_producers();
  while (!idle.empty()) {
    ProducerState producer = std::move(idle.back());
    idle.pop_back();
    // Produce names a topic without its id. So batches for an earlier topic of this name may stand in this one, which
    // would take new batches with the same sequences for repeats.
    const auto known = producer.topics.find(*topic.name);
    if (known == producer.topics.end() || known->second == topic.topic_id) co_return producer;
  }
  auto step = [&] { return ask_for_producer(client, *topic.name); };
  const ProducerStamp fresh = co_await client.insist(step);
  co_return ProducerState{fresh.id.value, fresh.epoch, {}};
}

Producer::Written written_at(std::size_t place, const Produced& answer, std::int64_t timestamp_ms) {
  Producer::Written written{answer.index, answer.base_offset, answer.log_append_time_ms};
  if (written.offset >= 0) written.offset += static_cast<std::int64_t>(place);
  if (written.timestamp_ms < 0) written.timestamp_ms = timestamp_ms;
  if (place >= answer.records.size()) return written;
  written.offset = answer.records[place].offset;
  written.is_repeat = answer.records[place].is_repeat;
  return written;
}

// A broker takes the batches in the order of their sequences, so the last one answers for all. At a repeat it no longer
// knows the earlier ones, and calls them out of order.
Produced answer_to_split(const std::vector<Produced>& answers) {
  const auto cause = std::ranges::find_if(answers, [](const Produced& one) {
    return one.error_code != kafka::ErrorCode::kNone &&
           one.error_code != kafka::ErrorCode::kOutOfOrderSequenceNumber;
  });
  Produced answer = cause == answers.end() ? answers.back() : *cause;
  answer.base_offset = answer.log_append_time_ms = -1;
  return answer;
}

// A broker refuses a whole batch, and names the records that caused that, in the order of their places.
Outcome<Producer::Written> refusal_of_record(
    const Problem& of_batch, const std::vector<kafka::ProduceResponse::RecordError>& bad_records,
    std::size_t place) {
  if (bad_records.empty() || of_batch.reason.empty()) return unexpected(of_batch);
  const auto index = static_cast<std::int32_t>(place);
  const auto named =
      std::ranges::lower_bound(bad_records, index, {}, &kafka::ProduceResponse::RecordError::batch_index);
  const bool is_named = named != bad_records.end() && named->batch_index == index;
  const std::string reason = is_named ? named->batch_index_error_message.value_or(of_batch.reason)
                                      : std::string(kOnlySharedBatch) + of_batch.reason;
  return unexpected(check(of_batch.error, of_batch.action, reason).error());
}

}  // namespace

Task<ProducerStamp> ask_for_producer(Client& client, const std::string& topic) {
  const kafka::InitProducerIdRequest request;
  const auto response = co_await client.ask_any(request);
  // This refusal means that the user may write to no topic.
  const bool lacks_right = response.error_code == kafka::ErrorCode::kClusterAuthorizationFailed;
  co_await client.check_needing(
      lacks_right ? kafka::ErrorCode::kTopicAuthorizationFailed : response.error_code,
      fmt::format("write to the topic '{}'", topic), Need(AclOperation::kWrite, topic));
  co_return ProducerStamp{ProducerId(response.producer_id), response.producer_epoch, 0};
}

std::int32_t partition_in_turn(const kafka::MetadataResponse::Topic& topic, std::size_t turn) {
  const auto& all = topic.partitions;
  if (all.empty()) return 0;
  const auto& own = all[turn % all.size()];
  auto led = all | std::views::filter([](const auto& one) { return one.leader_id >= 0; });
  if (own.leader_id >= 0 || led.empty()) return own.partition_index;
  const auto round = static_cast<std::ptrdiff_t>(turn / all.size());
  return std::ranges::next(led.begin(), round % std::ranges::distance(led))->partition_index;
}

Producer::Producer(const Client& client, TopicRef topic, std::size_t turn)
    : topic_(std::move(topic)),
      unkeyed_partition_(partition_in_turn(*topic_, turn)),
      partitioner_(client.known_partitioner_of(*topic_)) {}

Outcome<NewRecord*> Producer::add(std::optional<std::int64_t> partition, std::int64_t timestamp_ms,
                                  std::optional<std::string_view> key,
                                  std::optional<std::string_view> value) {
  std::int32_t number = unkeyed_partition_;
  if (partition) {
    const auto named = partition_in(*topic_, *partition);
    if (!named) return unexpected(named.error());
    number = named->partition;
  }
  if (lacks_partitioner_ || added_.empty()) {
    added_.push_back({NewRecord(0, std::nullopt, std::nullopt), 0, std::nullopt});
  } else {
    pack(added_.back());  // the next record takes its memory
  }
  Added& added = added_.back();
  added.record.assign(timestamp_ms, key.transform(as_bytes), value.transform(as_bytes));
  added.partition = number;
  added.key = partition || topic_->partitions.size() == 1 ? std::nullopt : key;
  lacks_partitioner_ |= added.key && !partitioner_;
  return &added.record;
}

bool Producer::add(std::optional<std::int64_t> partition, const DirectRecord& record) {
  if (partition && (*partition < 0 || *partition >= std::ssize(topic_->partitions))) return false;
  const bool is_keyed = record.key() && !partition && topic_->partitions.size() > 1;
  if (lacks_partitioner_ || (is_keyed && !partitioner_)) return false;
  for (const Added& added : added_) pack(added);
  added_.clear();
  const std::size_t bytes = record.written_size();
  Part& part = part_for(partition ? static_cast<std::int32_t>(*partition) : unkeyed_partition_,
                        is_keyed ? &*record.key() : nullptr, record.timestamp_ms(), bytes);
  if (!part.batches.back().add(record)) {
    if (part.batches.back().count() == 0) part.batches.pop_back();
    return false;
  }
  note_packed(part, record.timestamp_ms(), bytes);
  return true;
}

void Producer::pack(const Added& added) {
  const std::size_t bytes = added.record.written_size();
  const std::optional<Bytes> key = added.key.transform(as_bytes);
  Part& part = part_for(added.partition, key ? &*key : nullptr, added.record.timestamp_ms(), bytes);
  part.batches.back().add(added.record);
  note_packed(part, added.record.timestamp_ms(), bytes);
}

Producer::Part& Producer::part_for(std::int32_t partition, const Bytes* key, std::int64_t timestamp_ms,
                                   std::size_t bytes) {
  const std::size_t partitions = topic_->partitions.size();
  Part& part = parts_[key != nullptr ? kafka::partition_of_key(*partitioner_, *key, partitions) : partition];
  if (part.batches.empty() || (options_.splits_by_time && part.batches.back().count() == kSplitRecordsMax) ||
      part.batches.back().bytes_with(timestamp_ms, bytes) > options_.batch_bytes_max) {
    const std::size_t shares = key != nullptr || parts_.size() > 1 ? partitions : 1;
    part.batches.push_back(
        OutgoingBatch::builder_for(std::min(bytes_expected_ / shares, options_.batch_bytes_max)));
  }
  return part;
}

void Producer::note_packed(Part& part, std::int64_t timestamp_ms, std::size_t bytes) {
  part.records.push_back({count_++, timestamp_ms});
  bytes_expected_ -= std::min(bytes_expected_, bytes);
}

// A broker denies the gateway's batches while their client is far above its quota. A caller would repeat all records after a
// refusal, so the Producer gives up only if none of them can have been written.
Task<Produced> Producer::call_within_quota(Client& client, Delivery& delivery, OutgoingBatch& batch) {
  while (!is_over_quota_) {
    if (const std::int64_t left_us = paused_until_us_ - client.loop().now_us(); left_us > 0)
      co_await client.loop().pause(left_us);
    delivery.tried_us = client.loop().now_us();
    ++batches_not_denied_;
    std::int32_t* const throttle_ms = options_.throttle_ms;
    const Wait wait(kProduceMs + (throttle_ms == nullptr ? 0 : 2 * *throttle_ms));
    const OutgoingBatch::Attempt outgoing = options_.splits_by_time ? OutgoingBatch::Attempt() : batch.next();
    kafka::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = kProduceMs;
    request.topic_data.push_back({*topic_->name, {{delivery.partition, outgoing.batch}}});
    if (options_.splits_by_time) {
      auto& entries = request.topic_data.front().partition_data;
      entries.clear();
      for (Slice& one : batch.split_by_time()) entries.push_back({delivery.partition, std::move(one)});
    }
    const auto response = co_await client.call(delivery.leader, request, wait, outgoing.memory);
    const std::int32_t pause_ms = std::clamp(response.throttle_time_ms, 0, kThrottleMsMax);
    if (throttle_ms != nullptr) {
      *throttle_ms = std::max(*throttle_ms, pause_ms);
      paused_until_us_ = std::max(paused_until_us_, client.loop().now_us() + pause_ms * kMillisecondUs);
    }
    const auto* of_topic = co_await only_entry(response.responses);
    if (options_.splits_by_time && !of_topic->partition_responses.empty())
      co_return answer_to_split(of_topic->partition_responses);
    const Produced& answer = *co_await only_entry(of_topic->partition_responses);
    if (answer.error_code != kafka::ErrorCode::kThrottlingQuotaExceeded) co_return answer;
    denied_ms_ = pause_ms;
    is_over_quota_ = --batches_not_denied_ == 0 && !options_.waits_for_quota;
    if (!is_over_quota_) co_await client.loop().pause(kDeniedPauseUs);
  }
  Produced denied;
  denied.error_code = kafka::ErrorCode::kThrottlingQuotaExceeded;
  co_return denied;
}

// A Trouble is over when nothing has failed for half of the patience.
bool Producer::is_in_trouble(const Client& client, std::int64_t at_us) {
  return trouble().since_us && at_us - trouble().latest_us < patience_us(client) / 2;
}

// It also succeeds if the window sends the records again at once: in halves, or in a new epoch.
Task<> Producer::send_batch(Client& client, Delivery& delivery, BatchWindow& window) {
  const TopicPartition to{*topic_->name, delivery.partition};
  delivery.leader = co_await client.leader_of(to);
  const std::int64_t now_us = client.loop().now_us();
  const bool is_late =
      is_in_trouble(client, now_us) && now_us - trouble().since_us.value_or(now_us) >= patience_us(client);
  if (is_late && trouble().slow_leaders.contains(delivery.leader)) co_await unanswered(delivery.leader);
  OutgoingBatch batch = window.send(window.next(), options_.codec);
  Outcome<Produced> answer = co_await attempt(call_within_quota(client, delivery, batch));
  const kafka::ErrorCode error = answer ? answer->error_code : kafka::ErrorCode::kNetworkException;
  delivery.settled = window.answered(error, "");
  delivery.answer = co_await std::move(answer);
  if (delivery.settled ? delivery.settled->error == kafka::ErrorCode::kNone : !BatchWindow::passes(error))
    co_return;
  if (is_over_quota_) {
    auto denial = refuse(Code::kTooMany,
                         "This client is above its quota (producer_byte_rate), so this request has "
                         "written nothing. Repeat the request later.");
    denial.error().retry_after_s = std::max((denied_ms_ + 999) / 1000, 1);
    co_await std::move(denial);
  }
  co_await check(error, fmt::format("write to partition {} of the topic '{}'", to.partition, to.topic),
                 delivery.answer.error_message);
}

// As Client::insist(), but the patience counts from the first failure of any batch.
Task<> Producer::deliver(Client& client, Delivery& delivery, BatchWindow& window) {
  while (!delivery.settled) {
    delivery.leader = -1;
    delivery.tried_us = client.loop().now_us();
    const Outcome<> outcome = co_await attempt(send_batch(client, delivery, window));
    if (outcome) continue;
    if (!outcome.error().passes()) co_await unexpected(outcome.error());
    if (!is_in_trouble(client, delivery.tried_us)) trouble() = Trouble{.since_us = delivery.tried_us};
    trouble().latest_us = client.loop().now_us();
    if (delivery.leader >= 0 && trouble().latest_us - delivery.tried_us >= kSlowFailureUs)
      trouble().slow_leaders.insert(delivery.leader);
    const std::int64_t since_us = trouble().since_us.value_or(delivery.tried_us);
    co_await client.before_next_try(outcome.error(), since_us, options_.patience_us);
  }
}

// False: the producer's sequence for the partition is not known any more, or belongs to another epoch.
Task<bool> Producer::send_part(Client& client, ProducerState& producer, std::int32_t partition, Part& part) {
  std::int32_t& sequence = producer.sequences[{topic_->topic_id, partition}];
  const bool keeps_epoch = options_.leaves_no_gap || options_.splits_by_time || options_.restores_redrives;
  BatchWindow window({ProducerId(producer.id), producer.epoch, sequence}, keeps_epoch);
  for (RecordBatchBuilder& records : part.batches) window.add({std::move(records)});
  for (std::span<const Packed> rest = part.records; !rest.empty();) {
    Delivery delivery{.partition = partition};
    const Outcome<> written = co_await attempt(deliver(client, delivery, window));
    const SettledBatch batch =
        delivery.settled ? *delivery.settled : window.give_up(kafka::ErrorCode::kRequestTimedOut, "");
    if (!written && batch.may_be_written) {
      for (const Packed& record : rest)
        outcomes_[record.place] = refuse(Code::kUnavailable, written.error().message);
      co_return false;
    }
    const std::size_t count = !written && options_.leaves_no_gap ? rest.size() : batch.messages;
    for (std::size_t i = 0; i < count; ++i)
      outcomes_[rest[i].place] = written
                                     ? written_at(i, delivery.answer, rest[i].timestamp_ms)
                                     : refusal_of_record(written.error(), delivery.answer.record_errors, i);
    rest = rest.subspan(count);
  }
  sequence = window.next().base_sequence;
  co_return window.next().epoch == producer.epoch;
}

Task<std::vector<Outcome<Producer::Written>>> Producer::send(Client& client) {
  if (lacks_partitioner_) partitioner_ = co_await client.partitioner_of(*topic_);
  for (const Added& added : std::exchange(added_, {})) pack(added);
  if (count_ == 0) co_return std::move(outcomes_);
  outcomes_.resize(count_);
  ProducerState producer = co_await take_producer(client, *topic_);
  // A new epoch begins each sequence anew. No later send can go on with this producer.
  if (options_.restores_redrives) producer = {producer.id, kEpochOfRestoredRedrives, {}};
  producer.topics[*topic_->name] = topic_->topic_id;
  bool is_usable = true;
  std::deque<Task<bool>> sending;
  for (auto next = parts_.begin(); next != parts_.end() || !sending.empty(); sending.pop_front()) {
    for (; next != parts_.end() && sending.size() < kPartsAtOnce; ++next)
      sending.push_back(send_part(client, producer, next->first, next->second));
    const bool is_in_step = co_await sending.front();
    is_usable = is_usable && is_in_step;
  }
  if (is_usable && !options_.restores_redrives && producer.sequences.size() <= kSequencesMax)
    client.idle_producers().push_back(std::move(producer));
  co_return std::move(outcomes_);
}

std::optional<std::size_t> cause_of_failure(const std::vector<Outcome<Producer::Written>>& outcomes) {
  std::optional<std::size_t> first;
  for (std::size_t place = 0; place < outcomes.size(); ++place) {
    if (outcomes[place]) continue;
    if (!outcomes[place].error().reason.starts_with(kOnlySharedBatch)) return place;
    if (!first) first = place;
  }
  return first;
}

const Problem* quota_refusal_in(const std::vector<Outcome<Producer::Written>>& outcomes) {
  for (const auto& one : outcomes)
    if (!one && one.error().code == Code::kTooMany) return &one.error();
  return nullptr;
}

}  // namespace kontiki::kafka_client
