// QueuePeriods: this broker's figures of each queue, for an hour, a day and a week. Each span is a ring of periods, and
// each period is one file. It does no I/O; part of the History. Encoding: docs/format/history.md.
//
// Bounded: a period has kQueuesMax queues, and leaves further ones out. Above kPeriodBytesMax, its largest queues lose
// their rarest names, and then their times.
#pragma once

#include "base/slice.h"
#include "broker/queue/figures/job_figures.h"
#include "model/ids.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::gateway {

struct HistorySpan {
  std::string_view name;
  std::int64_t period_ms;
  std::int64_t periods;

  // The last period is still under way.
  std::int64_t start_ms(std::int64_t now_ms) const { return (now_ms / period_ms - periods + 1) * period_ms; }
};
inline constexpr std::array<HistorySpan, 3> kHistorySpans{
    {{"hour", 60'000, 61}, {"day", 900'000, 97}, {"week", 3'600'000, 169}}};

// The counts in the partitions that one broker led at one moment.
struct QueueSample {
  static constexpr std::array kCounts{"partitions", "ready",   "locked",    "waiting",
                                      "dead",       "written", "succeeded", "failed"};
  std::int64_t time_ms = 0;
  std::int32_t all_partitions = 0;  // of the queue
  std::array<std::int64_t, kCounts.size()> counts = {};
};

struct QueuePeriod {
  broker::JobFigures figures = {};
  std::optional<QueueSample> sample = {};  // the last one

  std::string encode() const;
  static std::optional<QueuePeriod> decode(std::string_view bytes);
};

class QueuePeriods {
 public:
  static constexpr std::size_t kPeriodBytesMax = 96u << 10;
  static constexpr std::size_t kQueuesMax = 700;
  using Files = std::vector<std::pair<std::string, Slice>>;  // names and contents

  void add(const TopicId& queue, std::int64_t time_ms, const QueuePeriod& more);
  // The queue is new at `time_ms`. Each span gets a sample without jobs at the start of that period, so that the first
  // period shows its adds.
  void begin(const TopicId& queue, std::int64_t time_ms);
  // Calls `take` with each period that has data, and with its start. The oldest comes first.
  void visit(const TopicId& queue, const HistorySpan& span, std::int64_t now_ms,
             const std::function<void(std::int64_t, QueuePeriod)>& take) const;

  // Empties the periods that have left their span. Without queues, no new period would replace them.
  void expire(std::int64_t now_ms);

  Files take_changed_files();
  void mark_changed(const std::string& file) { periods_.at(file).is_changed = true; }
  bool load(const std::string& file, Bytes bytes);  // false: it is damaged, or no file of this version

 private:
  struct Period {
    std::int64_t start_ms = -1;
    std::map<TopicId, std::string> queues = {};  // encoded, which takes a tenth of the memory
    bool is_changed = false;

    std::size_t file_bytes() const;  // Invariant: at most kPeriodBytesMax.
    void shrink();
  };

  void add_to(const HistorySpan& span, const TopicId& queue, std::int64_t time_ms, const QueuePeriod& more);

  std::map<std::string, Period> periods_;  // by the name of the file
};

}  // namespace kontiki::gateway
