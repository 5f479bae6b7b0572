// Throttle: decides how long the next request of one connection waits for its client's quotas. The Connection does the
// waiting, and within_quota.h changes the request and its answer. See docs/design/paths.md.
//
// Shared between the Connection and the answers under way; used only on their shard.
#pragma once

#include "base/slice.h"
#include "broker/api/quotas/pipeline.h"
#include "broker/api/quotas/quota_budgets.h"
#include "kafka/header.h"
#include "model/ids.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::broker {

// Heartbeats, acknowledgements and logins, which never wait for a quota. A ShareFetch may hold acknowledgements.
bool may_be_urgent(kafka::ApiKey key);

class Throttle {
 public:
  // `user` is empty if the client needs no login. `is_relayed`: the client is a gateway, which cannot wait for long.
  Throttle(ShardContext& shard, const std::string& user, bool is_relayed);

  void set_client_id(const std::string& client_id);
  // The client sends any number of requests without their answers, and retries by default. See pipeline.h.
  void expect_pipeline() { has_pipeline_ = true; }

  // ---- a request, in this order ----
  // A Produce request can wait before its records are read from the socket.
  void line_up_produce(std::size_t bytes);
  void line_up(const kafka::RequestHeader& header, const Slice& body);
  bool is_lined_up() const { return is_lined_up_; }
  // The time after which to ask again, a second at most. 0: the request is served now.
  std::int64_t wait_us();
  // An urgent request has come behind it. Not for Produce.
  void hurry() { time_until_us_ = bytes_until_us_ = 0; }
  // The client has closed the connection while it was throttled.
  void abandon() { is_abandoned_ = true; }
  void begin_service();
  void worked(std::int64_t us);

  // ---- for the request whose service has begun ----
  // Its turn has not come. It may neither read nor write records.
  bool is_denied() const { return is_denied_; }
  bool is_abandoned() const { return is_abandoned_; }
  std::int32_t waited_ms() const;
  // The timeout of a Produce request. It bounds the waits of the next ones.
  void set_produce_timeout(std::int32_t timeout_ms);
  // Both are for a Produce request that its client would repeat unnoticed. A served one needs pipelined_answered().
  bool is_sent_back() const { return is_sent_back_; }
  void pipelined(std::int32_t timeout_ms);
  std::int32_t fetch_bytes_max() const;

  // ---- for answers ----
  void pipelined_answered() { pipeline_.answered(); }
  void fetched(std::size_t bytes);
  // The value of throttle_time_ms, for kProducerBytes or kConsumerBytes.
  std::int32_t pause_ms(metadata::QuotaKind kind);

  bool is_throttled() const;  // now, or in the last five seconds
  std::int64_t throttled_us() const { return throttled_us_; }

 private:
  struct Account {
    std::shared_ptr<QuotaBudget> budget = {};  // null: no quota of this kind applies
    // The request may pass when the budget has earned this. A denied fetch leaves its turn to the next one.
    // A producer keeps the total that its last batch has led to.
    std::optional<double> turn = {};
  };

  void follow_quotas();
  void start(std::optional<metadata::QuotaKind> bytes_kind);
  void line_up_relayed();
  void take_turn(metadata::QuotaKind kind);
  std::int64_t until_turn_us(metadata::QuotaKind kind) const;
  std::int64_t debt_us(metadata::QuotaKind kind) const;
  void spend(metadata::QuotaKind kind, double amount);
  void count_throttled(metadata::QuotaKind kind, std::int64_t for_us);
  std::int64_t now_us() const;

  ShardContext& shard_;
  const std::string user_;
  const bool is_relayed_;

  std::string client_id_;
  bool is_abandoned_ = false;
  std::optional<Index> followed_;  // the metadata from which the accounts follow
  std::array<Account, metadata::kQuotaKinds.size()> accounts_;

  // Of the latest request.
  bool is_lined_up_ = false;
  bool is_denied_ = false;
  bool is_sent_back_ = false;
  std::optional<metadata::QuotaKind> bytes_kind_;  // none: it moves no records
  std::int64_t since_us_ = 0;
  std::int64_t time_until_us_ = 0;   // then it is served, also without its turn for request time
  std::int64_t bytes_until_us_ = 0;  // then a batch is served without its turn, and a fetch is denied
  double produce_bytes_ = 0;
  std::int64_t denied_for_us_ = 0;  // of a gateway's batch

  // A burst begins with a Produce request that has not waited for the one before it.
  std::int64_t burst_since_us_ = 0;
  std::size_t burst_requests_ = 0;
  std::int64_t produce_wait_us_max_;
  bool has_pipeline_ = false;
  Pipeline pipeline_;

  std::int64_t throttled_us_ = 0;
  std::int64_t throttled_until_us_ = 0;
};

}  // namespace kontiki::broker
