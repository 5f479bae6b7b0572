#include "sim/clients/producer.h"

#include "kafka/messages/init_producer_id.h"
#include "kafka/partitioner.h"
#include "model/priority.h"
#include "model/record_batch.h"
#include "model/time_headers.h"
#include "sim/check/job_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::int16_t kProduceVersion = 10;
constexpr std::int16_t kInitVersion = 4;
constexpr std::int64_t kBackOffUs = 100'000;

using kafka::ErrorCode;

// An ordered queue takes a key only in its own partition. Every partitioner chooses `partition` for this one.
std::string key_for_partition(const std::string& stem, std::int32_t partition, std::size_t partitions) {
  using enum kafka::Partitioner;
  for (int suffix = 0;; ++suffix) {
    std::string key = fmt::format("{}-{}", stem, suffix);
    if (std::ranges::all_of(std::array{kMurmur2, kCrc32, kFnv1a}, [&](kafka::Partitioner partitioner) {
          return kafka::partition_of_key(partitioner, as_bytes(key), partitions) == partition;
        }))
      return key;
  }
}

}  // namespace

Producer::Producer(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
                   Options options)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled(who(), what); }),
      watch_(watch),
      options_(std::move(options)),
      lanes_(static_cast<std::size_t>(options_.partitions)) {
  for (std::size_t i = 0; i < lanes_.size(); ++i) lanes_[i].partition = static_cast<std::int32_t>(i);
  client_.follow(options_.topic);
}

void Producer::begin() {
  if (options_.idempotent) {
    ask_for_id();
  } else {
    arm();
  }
}

void Producer::ask_for_id() {
  client_.any_wire().call<kafka::InitProducerIdRequest>(
      {}, kInitVersion, kAnswerTimeoutUs, [this](auto answer) {
        if (answer && answer->error_code == ErrorCode::kNone) {
          id_ = ProducerId(answer->producer_id);
          epoch_ = answer->producer_epoch;
          return arm();
        }
        client_.executor().schedule(kBackOffUs, [this] { ask_for_id(); });
      });
}

void Producer::arm() {
  const auto pause =
      static_cast<std::int64_t>(client_.prng().below(static_cast<std::uint64_t>(2 * options_.pause_us) + 1));
  client_.executor().schedule(pause, [this] {
    if (finishing_ || gave_up_) return;
    RequestQueue& request_queue = lanes_[client_.prng().below(lanes_.size())];
    if (request_queue.batches.size() < kQueueMax) make_batch(request_queue);
    pump(request_queue);
    arm();
  });
}

Slice Producer::build(RequestQueue& request_queue, std::int32_t count) {
  std::vector<RecordToBuild> records;
  const bool is_backdated = options_.backdates_ms > 0 && client_.prng().chance(1, 6);
  for (std::int32_t i = 0; i < count; ++i) {
    RecordToBuild& record = records.emplace_back();
    std::string value =
        fmt::format("{}/{}/{}:", options_.number, request_queue.partition, request_queue.made++);
    const std::size_t padding = client_.prng().below(options_.value_bytes_max + 1);
    value.append(padding, static_cast<char>('a' + request_queue.made % 26));
    record.value = std::move(value);
    if (options_.compacted || client_.prng().chance(1, 3))
      record.key = std::to_string(request_queue.made % 7);
    if (options_.has_hot_key) {
      const std::uint64_t lot = client_.prng().below(28);
      record.key = lot < 2 ? std::nullopt : std::optional(lot < 14 ? std::to_string(lot) : "hot");
    } else if (options_.is_queue && record.key) {
      record.key = key_for_partition(*record.key, request_queue.partition,
                                     static_cast<std::size_t>(options_.partitions));
    }
    if (options_.compacted && i != 0 && client_.prng().chance(1, 10)) {
      // A key's deletion comes some records behind its value, so the two often stand in different segments.
      const std::uint64_t turn = request_queue.made_for_mortal_keys++;
      const bool deletes = turn % 2 == 1;
      record.key =
          fmt::format("{}{}-{}", NewestByKey::kMortalPrefix, options_.number, turn / 2 + (deletes ? 0 : 3));
      if (deletes) record.value.reset();
    }
    record.timestamp_ms = client_.wall_ms() - (is_backdated ? options_.backdates_ms : 0);
  }
  const ProducerStamp stamp{id_, epoch_, id_ == kNoProducer ? -1 : request_queue.next_sequence};
  if (options_.is_queue) return batch_from(as_jobs(records), stamp);
  if (options_.has_ttl) return batch_from(with_ttl(records), stamp);
  return options_.delays ? batch_from(with_delays(request_queue, records), stamp)
                         : build_batch(records, stamp);
}

std::vector<NewRecord> Producer::with_delays(const RequestQueue& request_queue,
                                             const std::vector<RecordToBuild>& records) {
  std::vector<NewRecord> all;
  for (const RecordToBuild& record : records) {
    NewRecord& delayed = all.emplace_back(record.timestamp_ms, std::nullopt, as_bytes(*record.value));
    const auto delay_ms =
        static_cast<std::int64_t>(client_.prng().chance(1, 5) ? 0 : client_.prng().below(8'000));
    const std::int64_t due_ms = record.timestamp_ms + delay_ms;
    watch_.moved.delayed(request_queue.partition, *record.value, due_ms);
    delayed.add({"x-opt-delivery-id", as_bytes(MovedRecords::id_of(*record.value))});
    if (delay_ms == 0) continue;
    if (options_.delays_relative && client_.prng().chance(1, 2))
      delayed.add({"x-opt-delivery-delay", as_bytes(std::to_string(delay_ms))});
    else
      delayed.add({"x-opt-delivery-time", as_bytes(std::to_string(due_ms))});
  }
  return all;
}

std::vector<NewRecord> Producer::as_jobs(const std::vector<RecordToBuild>& records) {
  Prng& prng = client_.prng();
  std::vector<NewRecord> all;
  const bool is_relative = options_.delays_relative && prng.chance(1, 3);
  for (const RecordToBuild& record : records) {
    const bool is_delayed = prng.chance(1, 4), is_old = is_delayed && !is_relative && prng.chance(1, 2);
    const auto key = record.key ? std::optional(as_bytes(*record.key)) : std::nullopt;
    all.emplace_back(record.timestamp_ms - (is_old ? kSetAsideAgeMs : 0), key, as_bytes(*record.value));
    if (options_.has_priorities && prng.chance(3, 4))
      all.back().add({kPriorityHeader, as_bytes(kPriorityNames.at(prng.below(kPriorityNames.size())))});
    if (!is_delayed) continue;
    if (is_old) all.back().add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
    const auto delay_ms = static_cast<std::int64_t>(prng.below(4'000));
    all.back().add({is_relative ? "x-opt-delivery-delay" : "x-opt-delivery-time",
                    as_bytes(std::to_string(is_relative ? delay_ms : record.timestamp_ms + delay_ms))});
  }
  return all;
}

std::vector<NewRecord> Producer::with_ttl(const std::vector<RecordToBuild>& records) {
  std::vector<NewRecord> all;
  for (const RecordToBuild& record : records) {
    all.emplace_back(record.timestamp_ms, std::nullopt, as_bytes(*record.value));
    if (client_.prng().chance(1, 3))
      all.back().add({"ttl", as_bytes(std::to_string(1 + client_.prng().below(2'000)))});
  }
  return all;
}

void Producer::make_batch(RequestQueue& request_queue) {
  Batch batch;
  batch.count = 1 + static_cast<std::int32_t>(client_.prng().below(options_.records_max));
  batch.bytes = build(request_queue, batch.count);
  batch.records = facts_of(batch.bytes.bytes())->records;
  batch.sequence = request_queue.next_sequence;
  batch.number = request_queue.batches_made++;
  request_queue.next_sequence += batch.count;
  watch_.sent(batch.records);
  request_queue.batches.push_back(std::move(batch));
}

void Producer::pump(RequestQueue& request_queue) {
  if (gave_up_ || request_queue.backing_off || (request_queue.again && request_queue.on_their_way > 0))
    return;
  request_queue.again = false;
  for (Batch& batch : request_queue.batches) {
    // Brokers remember five batches. One whose answer is late, on the connection to an earlier leader, must
    // be among them when it is sent again.
    if (batch.number >= request_queue.batches.front().number + options_.in_flight_max) return;
    if (batch.on_its_way) continue;
    const auto place = client_.place(options_.topic, request_queue.partition);
    // A new leader takes any sequence of a producer that it has never heard of, so nothing may get there
    // before what went to the leader before it.
    if (request_queue.on_their_way > 0 && place.leader != request_queue.leader) return;
    Wire* wire = place.leader < 0 ? nullptr : client_.wire_to(place.leader);
    if (wire == nullptr) return back_off(request_queue);
    request_queue.leader = place.leader;
    send(request_queue, batch, *wire);
  }
}

void Producer::send(RequestQueue& request_queue, Batch& batch, Wire& wire) {
  kafka::ProduceRequest request;
  request.acks = options_.acks;
  request.timeout_ms = kRequestTimeoutMs;
  request.topic_data.push_back({options_.topic, {{request_queue.partition, batch.bytes}}});
  ++batch.attempts;
  batch.on_its_way = true;
  ++request_queue.on_their_way;
  if (options_.acks == 0) {
    wire.tell(request, kProduceVersion);
    client_.executor().post([this, &request_queue] {  // sent is all that can be known
      request_queue.batches.pop_front();
      --request_queue.on_their_way;
      if (client_.prng().chance(1, 20))
        back_off(request_queue);  // nobody would tell it that the leader changed
      pump(request_queue);
    });
    return;
  }
  wire.call<kafka::ProduceRequest>(
      request, kProduceVersion, kAnswerTimeoutUs,
      [this, &request_queue, records = batch.records](std::optional<Answer> answer) {
        answered(request_queue, records, std::move(answer));
      });
}

void Producer::answered(RequestQueue& request_queue, std::uint64_t records, std::optional<Answer> answer) {
  const auto batch = std::find_if(request_queue.batches.begin(), request_queue.batches.end(),
                                  [&](const Batch& b) { return b.on_its_way && b.records == records; });
  CHECK(batch != request_queue.batches.end());
  batch->on_its_way = false;
  --request_queue.on_their_way;
  ErrorCode error = ErrorCode::kNetworkException;
  Offset base = kNoOffset;
  if (answer) {
    if (answer->responses.size() != 1 || answer->responses[0].partition_responses.size() != 1 ||
        answer->responses[0].partition_responses[0].index != request_queue.partition)
      return watch_.garbled(who(), "an answer that is not about the partition asked for");
    error = answer->responses[0].partition_responses[0].error_code;
    base = Offset(answer->responses[0].partition_responses[0].base_offset);
  }
  if (error == ErrorCode::kNone) {
    succeeded(request_queue, batch, base);
  } else {
    failed(request_queue, *batch, error);
  }
  pump(request_queue);
}

void Producer::succeeded(RequestQueue& request_queue, std::deque<Batch>::iterator batch, Offset base) {
  const auto* topic = client_.topic(options_.topic);
  if (topic != nullptr && watch_.retained.follows(topic->id))
    watch_.retained.acknowledged({topic->id, request_queue.partition}, base, batch->bytes.bytes());
  else if (topic != nullptr && options_.compacted)
    watch_.newest.acknowledged({topic->id, request_queue.partition}, base, batch->bytes.bytes());
  else if (topic != nullptr)
    watch_.acknowledged({topic->id, request_queue.partition}, base, {batch->records, batch->count, who()});
  request_queue.batches.erase(batch);
}

void Producer::failed(RequestQueue& request_queue, const Batch& batch, ErrorCode error) {
  // Those behind the first one only tell that it is missing.
  if (&batch == &request_queue.batches.front()) request_queue.last_error = kafka::to_string(error);
  request_queue.again = true;
  const bool alone = &batch == &request_queue.batches.front() && request_queue.on_their_way == 0;
  if (options_.topic_may_go && error == ErrorCode::kUnknownTopicOrPartition && batch.attempts > 20) {
    gave_up_ = true;
    return;
  }
  const bool expected = error == ErrorCode::kNetworkException || error == ErrorCode::kNotLeaderOrFollower ||
                        error == ErrorCode::kRequestTimedOut || error == ErrorCode::kNotEnoughReplicas ||
                        error == ErrorCode::kUnknownTopicOrPartition ||
                        error == ErrorCode::kLeaderNotAvailable || error == ErrorCode::kKafkaStorageError ||
                        error == ErrorCode::kInvalidTimestamp ||  // clocks jump
                        (error == ErrorCode::kOutOfOrderSequenceNumber && !alone);
  if (!expected)
    watch_.verdicts.unsafe("exactly once", fmt::format("{}: {} of partition {} was refused: {}", who(),
                                                       facts_of(batch.bytes.bytes())->text(),
                                                       request_queue.partition, kafka::to_string(error)));
  back_off(request_queue);
}

void Producer::back_off(RequestQueue& request_queue) {
  if (std::exchange(request_queue.backing_off, true)) return;
  client_.refresh([] {});
  client_.executor().schedule(kBackOffUs, [this, &request_queue] {
    request_queue.backing_off = false;
    pump(request_queue);
  });
}

bool Producer::finished() const {
  return gave_up_ ||
         std::all_of(lanes_.begin(), lanes_.end(), [](const RequestQueue& l) { return l.batches.empty(); });
}

std::string Producer::state() const {
  std::string out = fmt::format("{} of {} (id {})", who(), options_.topic, id_.value);
  for (const RequestQueue& request_queue : lanes_)
    if (!request_queue.batches.empty())
      out += fmt::format(
          "; partition {}: {} batches, {} on their way, the first (sequence {}) tried {} times, last error "
          "{}",
          request_queue.partition, request_queue.batches.size(), request_queue.on_their_way,
          request_queue.batches.front().sequence, request_queue.batches.front().attempts,
          request_queue.last_error);
  return out;
}

}  // namespace kontiki::sim
