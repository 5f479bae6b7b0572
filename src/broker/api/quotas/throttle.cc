#include "broker/api/quotas/throttle.h"

#include "base/utf8.h"
#include "broker/shard/shard_context.h"
#include "kafka/codec.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/take_jobs.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kQuotaLookUs = 1'000'000;    // a waiting request notices a changed quota so soon
constexpr std::int64_t kTimeWaitUsMax = 1'000'000;  // as in Kafka
constexpr std::int64_t kTimeDebtUsMax = 10'000'000;
// For a client that was not told to pause: a gateway, or the first batch of a connection.
constexpr std::int64_t kUntoldWaitUsMax = 2'000'000;
constexpr std::int64_t kProduceWaitUsMax = 20'000'000;   // Java and kafkajs give a request 30 s
constexpr std::int64_t kProduceDebtUsMax = 60'000'000;   // Java gives a message 120 s
constexpr std::int64_t kPipelineWaitUsMax = 30'000'000;  // librdkafka gives a request 60 s
constexpr std::size_t kBurstRequestsMax = 5;             // a producer sends so many before it has an answer
constexpr double kRelayedPart = 0.25;                    // of a quota, for small batches and for large ones
constexpr double kSmallBatchSeconds = 0.1;               // of the quota
constexpr std::int64_t kFetchPauseUsMax = 1'000'000;     // some clients pause their heartbeats, too
constexpr std::int64_t kShownThrottledUs = 5'000'000;
constexpr std::int64_t kSocketWorkUs = 20;    // a request's reading and answering, which are not measured
constexpr double kMicrosPerPercent = 10'000;  // of a second
constexpr double kFetchSecondsMin = 0.1;      // of its quota, which a fetch may take when its turn has come
constexpr std::size_t kSharerBytesMax = 256;  // longer client ids with the same beginning share a budget
constexpr std::int32_t kFetchPatienceMsMin = 100;  // a client that is denied at once asks again at once
constexpr std::int32_t kTakePatienceMsMin = 1000;  // takes ask for no wait, since a watch waits for them

// The facts of a request that may read records.
struct ReadIntent {
  bool reads = false;
  bool is_urgent = false;
  std::int32_t patience_ms = 0;
};

bool has_acknowledgements(const kafka::ShareFetchRequest& request) {
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions)
      if (!partition.acknowledgement_batches.empty()) return true;
  return false;
}

// The handler refuses a request that does not parse.
ReadIntent read_intent(const kafka::RequestHeader& header, const Slice& body) {
  if (header.api_key == kafka::ApiKey::kFetch) {
    const auto fetch = kafka::decode<kafka::FetchRequest>(body, header.api_version);
    return fetch ? ReadIntent{true, false, std::max(fetch->max_wait_ms, kFetchPatienceMsMin)} : ReadIntent();
  }
  if (header.api_key == kafka::ApiKey::kShareFetch) {
    const auto fetch = kafka::decode<kafka::ShareFetchRequest>(body, header.api_version);
    if (!fetch) return {};
    const bool is_urgent =
        fetch->share_session_epoch < 0 || fetch->is_renew_ack || has_acknowledgements(*fetch);
    return {true, is_urgent, std::max(fetch->max_wait_ms, kFetchPatienceMsMin)};
  }
  const auto take = kafka::decode<kafka::TakeJobsRequest>(body, header.api_version);
  if (!take) return {};
  const bool is_urgent = take->action == kafka::TakeJobsRequest::kTether || !take->verdicts.empty();
  return {take->action == kafka::TakeJobsRequest::kTake, is_urgent,
          std::max(take->max_wait_ms, kTakePatienceMsMin)};
}

std::int32_t whole_ms(std::int64_t us) {
  return static_cast<std::int32_t>(std::min<std::int64_t>((us + 999) / 1000, INT32_MAX));
}

}  // namespace

bool may_be_urgent(kafka::ApiKey key) {
  using enum kafka::ApiKey;
  constexpr std::array kUrgent = {kHeartbeat,
                                  kConsumerGroupHeartbeat,
                                  kShareGroupHeartbeat,
                                  kJoinGroup,
                                  kSyncGroup,
                                  kLeaveGroup,
                                  kOffsetCommit,
                                  kTxnOffsetCommit,
                                  kEndTxn,
                                  kShareAcknowledge,
                                  kShareFetch,
                                  kSettleJobs,
                                  kApiVersions,
                                  kSaslHandshake,
                                  kSaslAuthenticate};
  return std::ranges::find(kUrgent, key) != kUrgent.end();
}

Throttle::Throttle(ShardContext& shard, const std::string& user, bool is_relayed)
    : shard_(shard),
      user_(user.empty() ? metadata::kAnonymousUser : user),
      is_relayed_(is_relayed),
      produce_wait_us_max_(kUntoldWaitUsMax) {}

std::int64_t Throttle::now_us() const {
  return shard_.clock().monotonic_us();
}

// ---- budgets --------------------------------------------------------------------------------------------

void Throttle::set_client_id(const std::string& client_id) {
  if (client_id == client_id_) return;
  client_id_ = client_id;
  followed_.reset();
}

void Throttle::follow_quotas() {
  const metadata::Cluster& cluster = shard_.cluster();
  if (std::exchange(followed_, cluster.applied()) == cluster.applied()) return;
  for (const metadata::QuotaKind kind : metadata::kQuotaKinds) {
    std::shared_ptr<QuotaBudget> budget;
    if (const auto* quota = metadata::find_quota(cluster.quotas(), kind, user_, client_id_)) {
      QuotaBudget::Key key{kind};
      if (quota->first.user) key.sharers.user = user_;
      if (quota->first.client_id) key.sharers.client_id = short_text(client_id_, kSharerBytesMax);
      const double unit = kind == metadata::kRequestTime ? kMicrosPerPercent : 1;
      budget = shard_.quota_budgets().open(std::move(key), quota->second[kind].value_or(0) * unit,
                                           cluster.applied());
    }
    if (budget != accounts_[kind].budget) accounts_[kind] = {std::move(budget)};
  }
}

void Throttle::take_turn(metadata::QuotaKind kind) {
  Account& account = accounts_[kind];
  if (account.budget != nullptr && !account.turn) account.turn = account.budget->spent();
}

std::int64_t Throttle::until_turn_us(metadata::QuotaKind kind) const {
  const Account& account = accounts_[kind];
  return account.turn ? account.budget->wait_us(*account.turn, now_us()) : 0;
}

std::int64_t Throttle::debt_us(metadata::QuotaKind kind) const {
  const auto& budget = accounts_[kind].budget;
  return budget == nullptr ? 0 : budget->debt_us(now_us());
}

void Throttle::spend(metadata::QuotaKind kind, double amount) {
  if (const auto& budget = accounts_[kind].budget) shard_.quota_budgets().spend(*budget, amount);
}

// ---- a request ------------------------------------------------------------------------------------------

void Throttle::start(std::optional<metadata::QuotaKind> bytes_kind) {
  follow_quotas();
  is_lined_up_ = true;
  is_denied_ = is_sent_back_ = false;
  bytes_kind_ = bytes_kind;
  since_us_ = now_us();
  time_until_us_ = since_us_ + kTimeWaitUsMax;
  bytes_until_us_ = 0;
  take_turn(metadata::kRequestTime);
  if (bytes_kind) take_turn(*bytes_kind);
}

// A batch waits for the pause that the answer before it has named (KIP-219), but never until its client's timeout. The
// timeouts of a burst run side by side, so its requests share one limit.
void Throttle::line_up_produce(std::size_t bytes) {
  follow_quotas();
  Account& account = accounts_[metadata::kProducerBytes];
  if (is_relayed_) account.turn.reset();
  const bool is_untold = !account.turn;
  produce_bytes_ = static_cast<double>(bytes);
  start(metadata::kProducerBytes);
  if (account.budget == nullptr) return;
  is_sent_back_ = has_pipeline_ && pipeline_.line_up(since_us_);
  if (is_sent_back_) return hurry();
  if (is_untold || until_turn_us(metadata::kProducerBytes) == 0) {
    burst_since_us_ = since_us_;
    burst_requests_ = 0;
  }
  const std::int64_t from_us = ++burst_requests_ <= kBurstRequestsMax ? burst_since_us_ : since_us_;
  bytes_until_us_ = from_us + (is_untold ? kUntoldWaitUsMax : produce_wait_us_max_);
  if (is_relayed_) line_up_relayed();
}

// Kafka's producers keep a budget in debt for as long as they run. The gateway's batch then passes by a part of the quota.
void Throttle::line_up_relayed() {
  QuotaBudgets& budgets = shard_.quota_budgets();
  QuotaBudget& whole = *accounts_[metadata::kProducerBytes].budget;
  QuotaBudget::Key key = whole.key();
  key.part = produce_bytes_ <= whole.rate() * kSmallBatchSeconds ? QuotaBudget::Part::kSmallRelayed
                                                                 : QuotaBudget::Part::kLargeRelayed;
  const auto part = budgets.open(std::move(key), whole.rate() * kRelayedPart, shard_.cluster().applied());
  const std::int64_t for_whole_us = whole.debt_us(since_us_);
  const std::int64_t for_part_us = part->debt_us(since_us_);
  denied_for_us_ = std::min(for_whole_us, for_part_us);
  is_denied_ = denied_for_us_ > kUntoldWaitUsMax;
  bytes_until_us_ = is_denied_ ? 0 : since_us_ + denied_for_us_;
  if (is_denied_) return;
  budgets.spend_up_to(whole, produce_bytes_, kProduceDebtUsMax);
  // A gateway that has the quota to itself gets no more than that, and owes the part no more than the whole.
  budgets.spend_up_to(*part, produce_bytes_, std::min(whole.debt_us(since_us_), kProduceDebtUsMax));
}

void Throttle::line_up(const kafka::RequestHeader& header, const Slice& body) {
  using enum kafka::ApiKey;
  const kafka::ApiKey key = header.api_key;
  if (key == kProduce) return line_up_produce(body.size());
  if (key != kFetch && key != kShareFetch && key != kTakeJobs) {
    start(std::nullopt);
    if (may_be_urgent(key)) hurry();
    return;
  }
  start(metadata::kConsumerBytes);
  if (until_turn_us(metadata::kConsumerBytes) == 0 && until_turn_us(metadata::kRequestTime) == 0) return;
  const ReadIntent intent = read_intent(header, body);
  if (!intent.reads) bytes_kind_.reset();
  bytes_until_us_ = since_us_ + std::min(std::int64_t{intent.patience_ms} * 1000,
                                         shard_.options().limits.fetch_wait_us_max);
  if (intent.is_urgent) hurry();
}

std::int64_t Throttle::wait_us() {
  follow_quotas();
  const std::int64_t for_time_us = std::min(until_turn_us(metadata::kRequestTime), time_until_us_ - now_us());
  const std::int64_t for_bytes_us =
      bytes_kind_ ? std::min(until_turn_us(*bytes_kind_), bytes_until_us_ - now_us()) : 0;
  const std::int64_t us = std::clamp<std::int64_t>(std::max(for_time_us, for_bytes_us), 0, kQuotaLookUs);
  if (us > 0)
    count_throttled(bytes_kind_ && for_bytes_us >= for_time_us ? *bytes_kind_ : metadata::kRequestTime, us);
  return us;
}

void Throttle::begin_service() {
  is_lined_up_ = false;
  accounts_[metadata::kRequestTime].turn.reset();
  Account& producer = accounts_[metadata::kProducerBytes];
  if (bytes_kind_ == metadata::kProducerBytes && producer.budget != nullptr && !is_relayed_ &&
      !is_sent_back_) {
    shard_.quota_budgets().spend_up_to(*producer.budget, produce_bytes_, kProduceDebtUsMax);
    producer.turn = producer.budget->spent();
  }
  if (bytes_kind_ != metadata::kConsumerBytes) return;
  is_denied_ = until_turn_us(metadata::kConsumerBytes) > 0;
  if (!is_denied_) accounts_[metadata::kConsumerBytes].turn.reset();
}

// Urgent requests never wait and the others only for a second, so this debt needs a bound.
void Throttle::worked(std::int64_t us) {
  if (debt_us(metadata::kRequestTime) < kTimeDebtUsMax)
    spend(metadata::kRequestTime, static_cast<double>(std::min(us, kTimeDebtUsMax) + kSocketWorkUs));
}

std::int32_t Throttle::waited_ms() const {
  return static_cast<std::int32_t>((now_us() - since_us_) / 1000);
}

void Throttle::set_produce_timeout(std::int32_t timeout_ms) {
  produce_wait_us_max_ =
      std::clamp(std::int64_t{timeout_ms} * 1000 * 2 / 3, kUntoldWaitUsMax, kProduceWaitUsMax);
}

// librdkafka waits twice as long for an answer as its request's timeout says, unless it is set otherwise.
void Throttle::pipelined(std::int32_t timeout_ms) {
  pipeline_.served(static_cast<std::size_t>(produce_bytes_), now_us() - since_us_,
                   std::clamp(std::int64_t{timeout_ms} * 1000, kUntoldWaitUsMax, kPipelineWaitUsMax));
}

std::int32_t Throttle::fetch_bytes_max() const {
  const auto& budget = accounts_[metadata::kConsumerBytes].budget;
  if (budget == nullptr) return INT32_MAX;
  const double bytes = std::max(budget->credit(now_us()), budget->rate() * kFetchSecondsMin);
  return static_cast<std::int32_t>(std::clamp<double>(bytes, 1, INT32_MAX));
}

// ---- answers --------------------------------------------------------------------------------------------

void Throttle::fetched(std::size_t bytes) {
  spend(metadata::kConsumerBytes, static_cast<double>(bytes));
}

std::int32_t Throttle::pause_ms(metadata::QuotaKind kind) {
  const std::int64_t for_time_us = std::min(debt_us(metadata::kRequestTime), kTimeWaitUsMax);
  const std::int64_t for_bytes_us =
      kind == metadata::kProducerBytes
          ? std::min(is_denied_ ? denied_for_us_ : until_turn_us(kind), kProduceDebtUsMax)
          : std::min(debt_us(kind), kFetchPauseUsMax);
  const std::int64_t us = std::max(for_time_us, for_bytes_us);
  if (us > 0) count_throttled(for_bytes_us >= for_time_us ? kind : metadata::kRequestTime, us);
  return whole_ms(us);
}

// A client that ignores a pause waits for the same time in the broker. That time counts once.
void Throttle::count_throttled(metadata::QuotaKind kind, std::int64_t for_us) {
  const std::int64_t from_us = now_us();
  const std::int64_t added_us = from_us + for_us - std::max(from_us, throttled_until_us_);
  if (added_us <= 0) return;
  throttled_until_us_ = from_us + for_us;
  throttled_us_ += added_us;
  shard_.metrics().throttled_us[kind] += static_cast<std::uint64_t>(added_us);
}

bool Throttle::is_throttled() const {
  return throttled_us_ > 0 && now_us() < throttled_until_us_ + kShownThrottledUs;
}

}  // namespace kontiki::broker
