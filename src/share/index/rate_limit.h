// RateLimit: a token bucket for each key, kept as the time at which it is full again. A bucket holds a tenth of the
// rate's jobs, and one at least. So any period of the rate has at most 1.1 x jobs deliveries of a key.
//
// Pure. Only the leader has it, and it outlives the group's indexes. Times are steady. See docs/design/queues.md.
#pragma once

#include "model/ids.h"
#include "model/job_limits.h"
#include "share/index/key_times.h"
#include "share/parking/page.h"
#include "share/spent.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <unordered_map>

namespace kontiki::share {

class RateLimit {
 public:
  explicit RateLimit(JobRate rate);  // which is set; all buckets are full
  JobRate rate() const { return rate_; }
  void change(JobRate rate, std::int64_t now_ms);  // no bucket gains a token by it

  // A token takes longer than a second. The log then has the times of the buckets.
  bool is_slow() const { return interval_ns_ > 1'000'000'000; }
  // For a new leader of a rate that is not slow: all buckets were empty at that time.
  void begin_empty(std::int64_t led_since_ms);
  // For a new leader of a slow rate. `due_ms` is the time since 1970, or an earlier one.
  void begin_from(const Spent& spent, bool is_of_keys, std::int64_t now_ms, std::int64_t due_ms);
  void begin_from(const KeyTimes& spent, std::int64_t now_ms, std::int64_t due_ms);  // before the other one
  // No bucket had more than one token at that time. The times in the log may be those of another rate.
  void begin_with_one(std::int64_t led_since_ms);
  // The bucket of a further key then takes the place of another.
  bool is_full() const { return resting_ms_.is_full(); }

  std::int64_t tokens(KeyHash key, std::int64_t now_ms) const;
  // The time at which the key has so many tokens at the earliest.
  std::int64_t time_of_tokens_ms(KeyHash key, std::int64_t count, std::int64_t now_ms) const;

  // The tokens are for an acquisition in this entry of the log, and their time runs from its commit on. A slow commit
  // would otherwise let the answers of several seconds leave at once. Returns in how many ms the bucket is full at the earliest.
  std::int64_t reserve(KeyHash key, std::int64_t count, Index entry, std::int64_t now_ms);
  void applied(Index entry, std::int64_t now_ms);  // and all entries before it

 private:
  struct Bucket {
    std::int64_t full_ns = 0;
    std::int64_t reserved = 0;
  };
  struct Reserved {
    Index entry;
    KeyHash key = 0;
    std::int64_t count = 0;
  };

  void set_rate(JobRate rate);
  std::int64_t time_for_ns(std::int64_t count) const;  // of tokens
  std::int64_t missing_ns(KeyHash key,
                          std::int64_t now_ms) const;  // until it is full, if it is committed now
  Bucket bucket_of(KeyHash key) const;
  std::int64_t steady_ms_of(std::int64_t full_ms, std::int64_t now_ms, std::int64_t due_ms) const;
  void rest_buckets(std::int64_t now_ms);

  JobRate rate_;
  std::int64_t interval_ns_ = 0;  // for one token
  std::int64_t capacity_ns_ = 0;
  std::unordered_map<KeyHash, Bucket> buckets_;  // the newest ones, and those with reserved tokens
  KeyTimes resting_ms_;                          // when the other buckets are full
  std::int64_t least_full_ns_ = 0;               // no bucket is full earlier
  std::deque<Reserved> reserved_;                // bounded by the group's locks
  std::size_t rest_at_ = 0;                      // a number of buckets
};

}  // namespace kontiki::share
