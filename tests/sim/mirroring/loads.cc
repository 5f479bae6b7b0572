#include "sim/mirroring/loads.h"

#include "kafka/compression.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <algorithm>

namespace kontiki::sim::mirroring {
namespace {

using kafka::ErrorCode;

constexpr const char* kTransactorId = "transactor";
constexpr std::int64_t kJobDelayMs = 3'600'000;

void set_fates(Ledger& ledger, const std::vector<std::string>& values, SentRecord::Fate fate) {
  for (const std::string& value : values) ledger.sent.at(value).fate = fate;
}

// Adds the batch's values to `values`.
Slice draw_batch(Load& load, const Place& place, bool is_transactional, std::vector<std::string>& values) {
  Prng& prng = load.client.prng();
  std::vector<NewRecord> records;
  for (std::uint64_t left = 1 + prng.below(5); left > 0; --left) {
    const std::string& value = values.emplace_back(load.ledger.next_value());
    SentRecord& sent = load.ledger.sent[value];
    sent.place = place;
    sent.key = "k" + std::to_string(prng.below(8));
    sent.is_native = load.is_native;
    sent.fate = is_transactional ? SentRecord::Fate::kNeverShown : SentRecord::Fate::kUnknown;
    sent.is_delayed = place.topic == kJobsTopic && prng.chance(1, 8);
    const std::int64_t now_ms = load.client.wall_ms();
    NewRecord& record = records.emplace_back(now_ms - static_cast<std::int64_t>(prng.below(500)),
                                             as_bytes(sent.key), as_bytes(value));
    const std::string padding(prng.below(place.topic == kJobsTopic ? load.job_bytes_max : 200), 'p'),
        due = std::to_string(now_ms + kJobDelayMs);
    record.add({"padding", as_bytes(padding)});
    if (sent.is_delayed) record.add({kDeliveryTimeHeader, as_bytes(due)});
  }
  std::int32_t& sequence = load.stamps.sequences[place];
  const Slice batch = batch_from(records, {load.stamps.id, load.stamps.epoch, sequence},
                                 is_transactional ? kTransactionalBatch : std::int16_t{0});
  sequence += static_cast<std::int32_t>(records.size());
  for (SeenRecord& record : records_in(batch))
    load.ledger.sent.at(record.value).rest = std::move(record.rest);
  return prng.chance(1, 3) ? kafka::compressed(batch, Codec::kLz4) : batch;
}

Task<> send_batch(Load& load, Place place, bool is_transactional, std::vector<std::string>& values) {
  const std::int32_t leader = co_await load.client.leader(place);
  kafka::ProduceRequest request;
  if (is_transactional) request.transactional_id = kTransactorId;
  request.acks = -1;
  request.timeout_ms = SiteClient::kTimeoutMs;
  request.topic_data.emplace_back().name = place.topic;
  const std::size_t first = values.size();
  request.topic_data[0].partition_data.push_back(
      {place.partition, draw_batch(load, place, is_transactional, values)});
  const auto response = co_await load.client.ask(leader, request, 9);
  const kafka::ProduceResponse::Partition& answer = response.responses.at(0).partition_responses.at(0);
  if (answer.error_code == ErrorCode::kPolicyViolation)
    set_fates(load.ledger, values, SentRecord::Fate::kNeverShown);
  co_await SiteClient::expect_none(answer.error_code);
  std::int64_t offset = answer.base_offset;
  for (std::size_t i = first; i < values.size(); ++i) load.ledger.sent.at(values[i]).offset = offset++;
  if (!load.is_native)
    load.ledger.acknowledged_ends[place] = std::max(load.ledger.acknowledged_ends[place], offset);
  if (load.is_native && place.topic != kOwnTopic) load.ledger.note_served("a write");
}

std::int8_t draw_verdict(Load& load) {
  constexpr std::int8_t kAccept = 1, kRelease = 2, kReject = 3;
  const std::uint64_t drawn = load.is_native ? 0 : load.client.prng().below(8);
  return drawn < 4 ? kAccept : drawn < 7 ? kRelease : kReject;
}

// Adds a verdict and its job for each record that the worker has got.
void note_taken(Load& load, const kafka::TakeJobsResponse::Partition& taken, const std::string& member,
                kafka::SettleJobsRequest& settle, std::vector<SentRecord*>& jobs) {
  for (const SeenRecord& record : records_in(taken.records.value_or(kafka::Pieces()).whole())) {
    const auto range = std::ranges::find_if(taken.acquired_records, [&](const auto& one) {
      return one.first_offset <= record.offset && record.offset <= one.last_offset;
    });
    if (range == taken.acquired_records.end()) continue;
    SentRecord& job = *jobs.emplace_back(&load.ledger.sent.at(record.value));
    const std::int8_t kind = draw_verdict(load);
    settle.verdicts.push_back({taken.partition_index, record.offset, range->delivery_count, member, kind});
    if (!load.is_native) {
      job.source_deliveries = std::max(job.source_deliveries, range->delivery_count);
      job.may_be_finished |= kind != 2;
      continue;
    }
    load.ledger.note_served("a take");
    load.ledger.note_shown({kJobsTopic, taken.partition_index}, {record});
    if (job.target_deliveries == 0) job.target_deliveries = range->delivery_count;
  }
}

}  // namespace

Task<> create_topic(SiteClient& client, std::string name, std::int32_t partitions,
                    std::vector<std::pair<std::string, std::string>> configs) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = SiteClient::kTimeoutMs;
  kafka::CreateTopicsRequest::Topic& topic = request.topics.emplace_back();
  topic.name = std::move(name);
  topic.num_partitions = partitions;
  topic.replication_factor = -1;
  for (const auto& config : configs) topic.configs.push_back({config.first, config.second});
  const auto step = [&]() -> Task<> {
    const auto response = co_await client.ask(SiteClient::kAnyNode, request, 7);
    const ErrorCode error = response.topics.at(0).error_code;
    if (error != ErrorCode::kTopicAlreadyExists) co_await SiteClient::expect_none(error);
  };
  co_await client.insist(step);
}

Task<> grow_topic(SiteClient& client, std::string name, std::int32_t partitions) {
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = SiteClient::kTimeoutMs;
  request.topics.push_back({std::move(name), partitions, std::nullopt});
  const auto step = [&]() -> Task<> {
    const auto response = co_await client.ask(SiteClient::kAnyNode, request, 3);
    const ErrorCode error = response.results.at(0).error_code;
    if (error != ErrorCode::kInvalidPartitions) co_await SiteClient::expect_none(error);
  };
  co_await client.insist(step);
}

// By its id, so that a late request does not delete the next topic of that name.
Task<> delete_topic(SiteClient& client, std::string name) {
  const Place place{name, 0};
  const auto find = [&] { return client.leader(place); };
  co_await client.insist(find);
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = SiteClient::kTimeoutMs;
  request.topics.emplace_back().topic_id = client.topic_id(name);
  const auto step = [&]() -> Task<> {
    const auto response = co_await client.ask(SiteClient::kAnyNode, request, 6);
    const ErrorCode error = response.responses.at(0).error_code;
    if (error != ErrorCode::kUnknownTopicId) co_await SiteClient::expect_none(error);
  };
  co_await client.insist(step);
}

Task<> begin_producer(Load& load, bool is_transactional) {
  kafka::InitProducerIdRequest request;
  request.transaction_timeout_ms = 10'000;
  std::int32_t node = SiteClient::kAnyNode;
  if (is_transactional) {
    request.transactional_id = kTransactorId;
    node = co_await load.client.coordinator(kTransactorId, 1);
  }
  const auto response = co_await load.client.ask(node, request, 4);
  co_await SiteClient::expect_none(response.error_code);
  load.stamps = {ProducerId(response.producer_id), response.producer_epoch};
}

// Both sites count producer ids from the bottom, so the target's writer has ids that the source's batches had.
Task<> write_round(Load& load) {
  if (load.stamps.id == kNoProducer) co_await begin_producer(load, false);
  std::vector<std::string> values;
  const Stamps before = load.stamps;
  const auto sending = send_batch(load, load.any_place(), false, values);
  auto sent = co_await attempt(sending);
  if (sent) set_fates(load.ledger, values, SentRecord::Fate::kStored);
  if (!sent)
    load.stamps = values.empty() || sent.error().error == ErrorCode::kPolicyViolation ? before : Stamps();
  co_await std::move(sent);
}

Task<> transaction_round(Load& load) {
  if (load.stamps.id == kNoProducer) co_await begin_producer(load, true);
  const std::int32_t coordinator = co_await load.client.coordinator(kTransactorId, 1);
  // A failure leaves the load without a producer. The next round then aborts this transaction.
  Load round = load;
  load.stamps = {};
  std::vector<std::string> values;
  for (std::uint64_t left = 1 + load.client.prng().below(3); left > 0; --left) {
    const Place place = load.any_place();
    kafka::AddPartitionsToTxnRequest add{kTransactorId, round.stamps.id.value, round.stamps.epoch, {}};
    add.topics.push_back({place.topic, {place.partition}});
    const auto added = co_await load.client.ask(coordinator, add, 3);
    co_await SiteClient::expect_none(added.results.at(0).results_by_partition.at(0).partition_error_code);
    co_await send_batch(round, place, true, values);
    co_await load.client.pause(static_cast<std::int64_t>(load.client.prng().below(200'000)));
  }
  const kafka::EndTxnRequest end{kTransactorId, round.stamps.id.value, round.stamps.epoch,
                                 load.client.prng().chance(3, 5)};
  if (end.committed) set_fates(load.ledger, values, SentRecord::Fate::kUnknown);
  const auto ended = co_await load.client.ask(coordinator, end, 3);
  co_await SiteClient::expect_none(ended.error_code);
  if (end.committed) set_fates(load.ledger, values, SentRecord::Fate::kStored);
  load.stamps = round.stamps;
}

// Mostly a little, so that there is something left to compare; at times all.
Task<> trim_round(Load& load) {
  const Place place = load.any_place();
  const auto end = static_cast<std::uint64_t>(load.ledger.acknowledged_ends[place]);
  Prng& prng = load.client.prng();
  const auto offset = static_cast<std::int64_t>(
      prng.chance(1, 8) ? end - prng.below(std::min<std::uint64_t>(end, 4)) : prng.below(end / 2));
  load.ledger.trimmed_below[place] = std::max(load.ledger.trimmed_below[place], offset);
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = SiteClient::kTimeoutMs;
  request.topics.push_back({place.topic, {{place.partition, offset}}});
  const auto response = co_await load.client.ask_leader(place, request, 2);
  co_await SiteClient::expect_none(response.topics.at(0).partitions.at(0).error_code);
}

Task<> commit_round(Load& load) {
  const Place place = load.any_place();
  const std::int64_t end = load.ledger.acknowledged_ends[place];
  kafka::OffsetCommitRequest request;
  request.group_id = kReadersGroup;
  request.topics.emplace_back().name = place.topic;
  kafka::OffsetCommitRequest::Partition& commit = request.topics[0].partitions.emplace_back();
  commit.partition_index = place.partition;
  commit.committed_offset = end;
  if (load.client.prng().chance(1, 4)) commit.committed_offset /= 2;
  commit.committed_leader_epoch = 1;
  load.ledger.highest_commits[place] = std::max(load.ledger.highest_commits[place], commit.committed_offset);
  const std::int32_t coordinator = co_await load.client.coordinator(kReadersGroup, 0);
  const auto response = co_await load.client.ask(coordinator, request, 8);
  co_await SiteClient::expect_none(response.topics.at(0).partitions.at(0).error_code);
}

Task<Commits> fetch_commits(SiteClient& client) {
  kafka::OffsetFetchRequest request;
  request.group_id = kReadersGroup;
  request.topics.reset();
  const std::int32_t coordinator = co_await client.coordinator(kReadersGroup, 0);
  const auto response = co_await client.ask(coordinator, request, 7);
  co_await SiteClient::expect_none(response.error_code);
  Commits commits;
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions)
      commits[{topic.name, one.partition_index}] = {one.committed_offset, one.committed_leader_epoch};
  co_return commits;
}

Task<> work_round(Load& load) {
  const Place place = load.any_place();
  const std::int32_t leader = co_await load.client.leader(place);
  kafka::TakeJobsRequest take;
  take.group_id = kJobsTopic;
  take.topic_id = load.client.topic_id(kJobsTopic);
  take.partitions.push_back(place.partition);
  take.member_id = "w" + std::to_string(load.client.prng().next());
  take.max_records = load.is_native ? 50 : 3;
  take.isolates_suspects = false;
  const auto taken = co_await load.client.ask(leader, take, 0);
  co_await SiteClient::expect_none(taken.error_code);
  if (taken.partitions.empty()) co_return;
  co_await SiteClient::expect_none(taken.partitions[0].error_code);
  kafka::SettleJobsRequest settle{take.group_id, take.topic_id};
  std::vector<SentRecord*> jobs;
  note_taken(load, taken.partitions[0], take.member_id, settle, jobs);
  const auto settled = co_await load.client.ask(leader, settle, 0);
  for (std::size_t i = 0; i < settled.results.size() && !load.is_native; ++i)
    jobs.at(i)->is_finished |= settled.results[i].error_code == ErrorCode::kNone &&
                               settled.results[i].ruling <= 0 && settle.verdicts[i].kind != 2;
}

Task<> follow_round(Load& load) {
  const Place place = load.any_place();
  const Reading reading = co_await load.client.read(place, load.positions[place]);
  load.ledger.note_shown(place, reading.records);
  load.positions[place] = reading.end;
}

}  // namespace kontiki::sim::mirroring
