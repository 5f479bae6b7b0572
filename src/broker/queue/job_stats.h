// JobStats: what the workers of a queue or a subscription have done in one partition during the last minute. Only the leader knows it.
// Pure; part of the JobJournal. Times are steady ms.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

// Tries that have ended.
struct JobTotals {
  std::int64_t succeeded = 0;
  std::int64_t failed = 0;
};

class JobStats {
 public:
  static constexpr std::int64_t kSpanMs = 60'000;
  static constexpr std::size_t kWorkersMax = 1000;  // further ones are not remembered

  explicit JobStats(std::int64_t now_ms) : since_ms_(now_ms) {}

  void count(const JobTotals& tries, std::int64_t now_ms);
  // The time from ready to the first delivery is measured for a few jobs in each second.
  bool wants_wait(std::int64_t now_ms) const;
  void add_wait(std::int64_t wait_ms, std::int64_t now_ms);
  void asked(std::int64_t now_ms) { asked_ms_ = now_ms; }  // by a worker
  void asked_by(std::string worker, std::int64_t now_ms);  // that has a name

  struct Recent {
    std::int64_t span_ms = 0;
    JobTotals tries = {};
    std::vector<std::int64_t> waits_ms = {};
  };
  Recent recent(std::int64_t now_ms) const;
  std::vector<std::string> workers_since(std::int64_t since_ms) const;
  bool was_asked(std::int64_t now_ms) const { return asked_ms_ && now_ms - *asked_ms_ <= kSpanMs; }

 private:
  const std::int64_t since_ms_;
  std::optional<std::int64_t> asked_ms_;
  std::map<std::string, std::int64_t> workers_;  // with the time of their last request
  std::int64_t swept_ms_ = 0;
  // Both have their times first, and nothing that is more than kSpanMs older than their last item.
  std::deque<std::pair<std::int64_t, JobTotals>> seconds_;
  std::deque<std::pair<std::int64_t, std::int64_t>> waits_;
};

}  // namespace kontiki::broker
