// QuotaBudgets: the token buckets of all clients with a quota. Each shard has a copy of each bucket, and tells the other
// shards what its connections have spent. So a quota holds for the whole broker, and a debt outlives the connection that
// made it. Owned by the ShardBroker, used on its shard. See docs/design/paths.md.
//
// Bounded by kBudgetsMax: beyond it, new clients share one budget of each kind.
#pragma once

#include "metadata/security/quotas.h"
#include "model/ids.h"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

namespace kontiki::broker {

class ShardContext;

// Amounts are bytes, or microseconds of request time. Both totals only grow, so a value of spent() names a place in the
// line of those who wait.
class QuotaBudget {
 public:
  // A part of a quota that is kept for the batches of HTTP and SQS while other clients use all of it.
  enum class Part : std::uint8_t { kWhole, kSmallRelayed, kLargeRelayed };
  struct Key {
    metadata::QuotaKind kind = metadata::kProducerBytes;
    metadata::QuotaEntity sharers = {};  // with their own names in place of a default
    Part part = Part::kWhole;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  static constexpr double kSavedSeconds = 1;  // an idle client saves up so much

  QuotaBudget(Key key, double rate, std::int64_t now_us);

  const Key& key() const { return key_; }
  double rate() const { return rate_; }  // a second
  double spent() const { return spent_; }
  double credit(std::int64_t now_us) const { return earned(now_us) - spent_; }  // below 0: a debt
  // The time until the budget has earned `total`; 0 if it has.
  std::int64_t wait_us(double total, std::int64_t now_us) const;
  std::int64_t debt_us(std::int64_t now_us) const { return wait_us(spent_, now_us); }

 private:
  friend class QuotaBudgets;
  double earned(std::int64_t now_us) const;
  void change(double rate, double amount, std::int64_t now_us);

  const Key key_;
  double rate_;
  Index rate_as_of_;  // in the metadata log
  double spent_ = 0;
  double earned_;  // until since_us_
  std::int64_t since_us_;
  double untold_ = 0;  // spent on this shard, and not known to the others
};

class QuotaBudgets {
 public:
  static constexpr std::size_t kBudgetsMax = 50'000;

  explicit QuotaBudgets(ShardContext& shard) : shard_(shard) {}

  // The budget earns `rate` from now on, unless it has a rate from newer metadata than `as_of`.
  std::shared_ptr<QuotaBudget> open(QuotaBudget::Key key, double rate, Index as_of);
  void spend(QuotaBudget& budget, double amount);
  // Leaves out what would raise the debt above `debt_us_max`.
  void spend_up_to(QuotaBudget& budget, double amount, std::int64_t debt_us_max);
  std::size_t size() const { return budgets_.size(); }

 private:
  void forget_idle();

  ShardContext& shard_;
  std::map<QuotaBudget::Key, std::shared_ptr<QuotaBudget>> budgets_;
  std::int64_t swept_us_ = 0;
};

}  // namespace kontiki::broker
