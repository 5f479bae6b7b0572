#include "sim/clients/transactor.h"

#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/init_producer_id.h"
#include "model/record_batch.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

constexpr std::int8_t kTransactionKey = 1;
constexpr std::int64_t kTransactorBackOffUs = 100'000;
using kafka::ErrorCode;
using Fate = TransactionHistory::Fate;

}  // namespace

Transactor::Transactor(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
                       Options options)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled(who(), what); }),
      watch_(watch),
      options_(std::move(options)) {
  for (const std::string& topic : options_.topics) client_.follow(topic);
}

std::string Transactor::state() const {
  return fmt::format("{} (producer {} epoch {}) at step {}, transaction {}, last error {}", who(), id_.value,
                     epoch_, static_cast<int>(step_), transaction_, kafka::to_string(last_error_));
}

void Transactor::next() {
  const auto pause =
      static_cast<std::int64_t>(client_.prng().below(static_cast<std::uint64_t>(2 * options_.pause_us) + 1));
  client_.executor().schedule(pause, [this] { act(); });
}

void Transactor::act() {
  const bool is_known = std::ranges::all_of(
      options_.topics, [this](const std::string& name) { return client_.topic(name) != nullptr; });
  if (!is_known) return client_.refreshing() ? next() : client_.refresh([this] { next(); });
  if (step_ != Step::kInit && !finishing_ && client_.prng().chance(1, 100)) return die();
  switch (step_) {
    case Step::kInit:
      return init();
    case Step::kChoose:
      return choose();
    case Step::kAdd:
      return add();
    case Step::kWrite:
      return write();
    case Step::kEnd:
      return end();
    case Step::kDone:
      return;
  }
}

Wire* Transactor::coordinator() {
  if (coordinator_)
    if (Wire* wire = client_.wire_to(*coordinator_)) return wire;
  find();
  return nullptr;
}

void Transactor::find() {
  kafka::FindCoordinatorRequest request;
  request.key_type = kTransactionKey;
  request.coordinator_keys = {who()};
  client_.any_wire().call<kafka::FindCoordinatorRequest>(request, 4, kAnswerTimeoutUs, [this](auto response) {
    if (response && response->coordinators.size() == 1 &&
        response->coordinators[0].error_code == ErrorCode::kNone) {
      coordinator_ = client_.found(response->coordinators[0]);
      if (client_.wire_to(*coordinator_) == nullptr && !client_.refreshing())
        return client_.refresh([this] { next(); });
    }
    next();
  });
}

bool Transactor::passes(ErrorCode error) const {
  return error == ErrorCode::kNetworkException || error == ErrorCode::kNotLeaderOrFollower ||
         error == ErrorCode::kRequestTimedOut || error == ErrorCode::kNotEnoughReplicas ||
         error == ErrorCode::kUnknownTopicOrPartition || error == ErrorCode::kNotCoordinator ||
         error == ErrorCode::kCoordinatorNotAvailable || error == ErrorCode::kCoordinatorLoadInProgress ||
         error == ErrorCode::kConcurrentTransactions || error == ErrorCode::kInvalidTimestamp ||
         error == ErrorCode::kOperationNotAttempted;
}

void Transactor::again(ErrorCode error) {
  last_error_ = error;
  coordinator_.reset();
  client_.refresh([] {});
  client_.executor().schedule(kTransactorBackOffUs, [this] { act(); });
}

void Transactor::refused(ErrorCode error) {
  if (passes(error)) return again(error);
  // After a timeout, a producer of version 2 aborts and goes on with the epoch that it gets for that.
  const bool is_too_slow = (step_ == Step::kWrite && error == ErrorCode::kInvalidProducerEpoch) ||
                           (step_ == Step::kEnd && commits_ && error == ErrorCode::kProducerFenced);
  if (is_version2_ && is_too_slow) return give_up();
  const bool is_fenced = error == ErrorCode::kProducerFenced || error == ErrorCode::kInvalidProducerEpoch;
  if (is_fenced && step_ != Step::kInit) return fenced();
  watch_.judge("transactions", fmt::format("{}: told {}", state(), kafka::to_string(error)));
}

// Nobody else has its id, so it was too slow; and what was too slow is not committed.
void Transactor::fenced() {
  watch_.note(who() + ": fenced");
  watch_.transactions.ended(transaction_, Fate::kAborted);
  step_ = Step::kInit;
  next();
}

// Without a word; perhaps the coordinator has heard its last one.
void Transactor::die() {
  watch_.note(who() + ": dies");
  if (step_ == Step::kEnd && commits_) watch_.transactions.ended(transaction_, Fate::kUnknown);
  step_ = Step::kInit;
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(6'000'000)), [this] { next(); });
}

void Transactor::init() {
  Wire* wire = coordinator();
  if (wire == nullptr) return;
  kafka::InitProducerIdRequest request;
  request.transactional_id = who();
  request.transaction_timeout_ms = options_.timeout_ms;
  wire->call<kafka::InitProducerIdRequest>(request, 4, kAnswerTimeoutUs, [this](auto response) {
    if (!response) return lost();
    if (response->error_code != ErrorCode::kNone) return refused(response->error_code);
    id_ = ProducerId(response->producer_id);
    epoch_ = response->producer_epoch;
    sequences_.clear();
    step_ = finishing_ ? Step::kDone : Step::kChoose;
    next();
  });
}

void Transactor::look_for_version2() {
  kafka::ApiVersionsRequest request;
  request.client_software_name = "sim";
  request.client_software_version = "1";
  client_.any_wire().call<kafka::ApiVersionsRequest>(request, 3, kAnswerTimeoutUs, [this](auto response) {
    if (!response) return;
    for (const auto& feature : response->finalized_features)
      if (feature.name == "transaction.version") is_version2_offered_ = true;
  });
}

void Transactor::choose() {
  if (finishing_) {
    step_ = Step::kDone;
    return;
  }
  transaction_ = watch_.transactions.begin(who());
  const std::uint64_t odds = streak_left_ > 0 ? 15 : 2;
  commits_ = client_.prng().chance(odds, odds + 1);
  if (!is_version2_offered_) look_for_version2();
  is_version2_ = is_version2_offered_ && client_.prng().chance(odds, odds + 1);
  places_.clear();
  added_.clear();
  batch_ = Slice();
  if (streak_left_ > 0) {
    --streak_left_;
    places_ = streak_places_;
    step_ = is_version2_ ? Step::kWrite : Step::kAdd;
    return act();
  }
  const std::uint64_t count = 1 + client_.prng().below(5);
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string& topic = options_.topics[client_.prng().below(options_.topics.size())];
    const std::size_t partitions = client_.topic(topic)->partitions.size();
    places_.emplace_back(topic, static_cast<std::int32_t>(client_.prng().below(partitions)));
  }
  if (client_.prng().chance(1, 3)) {
    streak_left_ = client_.prng().below(40);
    streak_places_ = {places_.front(), places_.back()};
  }
  step_ = Step::kAdd;
  next();
}

void Transactor::add() {
  if (places_.empty()) {
    step_ = Step::kEnd;
    return next();
  }
  const Place place = places_.back();
  if (is_version2_ || added_.contains(place)) {
    step_ = Step::kWrite;
    return next();
  }
  Wire* wire = coordinator();
  if (wire == nullptr) return;
  const kafka::AddPartitionsToTxnRequest request{who(), id_.value, epoch_, {{place.first, {place.second}}}};
  wire->call<kafka::AddPartitionsToTxnRequest>(request, 3, kAnswerTimeoutUs, [this, place](auto response) {
    if (!response) return lost();
    const ErrorCode error = response->results.at(0).results_by_partition.at(0).partition_error_code;
    if (error != ErrorCode::kNone) return refused(error);
    added_.insert(place);
    step_ = Step::kWrite;
    next();
  });
}

void Transactor::write() {
  const Place place = places_.back();
  std::int32_t& sequence = sequences_[place];
  if (batch_.empty()) {
    const RecordToBuild record{
        .key = {}, .value = fmt::format("{}/{}", who(), made_++), .timestamp_ms = client_.wall_ms()};
    batch_ = build_batch({&record, 1}, {id_, epoch_, sequence}, kTransactionalBatch);
    const std::uint64_t records = facts_of(batch_.bytes())->records;
    watch_.sent(records);
    watch_.transactions.wrote(transaction_, records);
  }
  Wire* wire = client_.wire_to(client_.place(place.first, place.second).leader);
  if (wire == nullptr) return lost();
  kafka::ProduceRequest request;
  request.transactional_id = who();
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  request.topic_data.push_back({place.first, {{place.second, batch_}}});
  if (is_version2_ && client_.prng().chance(1, 12)) return delay(place, std::move(request));
  wire->call<kafka::ProduceRequest>(
      request, is_version2_ ? 12 : 10, kAnswerTimeoutUs, [this, place, &sequence](auto response) {
        if (!response) return lost();
        const auto& partition = response->responses.at(0).partition_responses.at(0);
        if (partition.error_code != ErrorCode::kNone) return refused(partition.error_code);
        watch_.acknowledged({client_.topic(place.first)->id, place.second}, Offset(partition.base_offset),
                            {facts_of(batch_.bytes())->records, 1, who()});
        ++sequence;
        batch_ = Slice();
        places_.pop_back();
        step_ = Step::kAdd;
        next();
      });
}

// The history knows the batch as one of an aborted transaction, so no consumer may ever get it.
void Transactor::delay(const Place& place, kafka::ProduceRequest request) {
  watch_.note(who() + ": a batch is delayed");
  const auto delay_us =
      static_cast<std::int64_t>(client_.prng().below(static_cast<std::uint64_t>(20 * options_.pause_us) + 1));
  client_.executor().schedule(delay_us, [this, place, late = std::move(request)] {
    if (Wire* wire = client_.wire_to(client_.place(place.first, place.second).leader, 1))
      wire->call<kafka::ProduceRequest>(late, 12, kAnswerTimeoutUs, [](const auto&) {});
  });
  give_up();
}

void Transactor::give_up() {
  commits_ = false;
  step_ = Step::kEnd;
  next();
}

void Transactor::end() {
  Wire* wire = coordinator();
  if (wire == nullptr) return;
  const kafka::EndTxnRequest request{who(), id_.value, epoch_, commits_};
  wire->call<kafka::EndTxnRequest>(request, is_version2_ ? 5 : 3, kAnswerTimeoutUs, [this](auto response) {
    if (!response) return lost();
    if (response->error_code != ErrorCode::kNone) return refused(response->error_code);
    watch_.transactions.ended(transaction_, commits_ ? Fate::kCommitted : Fate::kAborted);
    if (is_version2_) {
      if (ProducerId(response->producer_id) != id_) watch_.note(who() + ": gets a new producer id");
      id_ = ProducerId(response->producer_id);
      epoch_ = response->producer_epoch;
      sequences_.clear();
    }
    step_ = Step::kChoose;
    if (streak_left_ > 0) return client_.executor().post([this] { choose(); });
    next();
  });
}

}  // namespace kontiki::sim
