#include "broker/queue/aged_jobs.h"

#include "base/limits.h"
#include "broker/cluster/expiry_calls.h"
#include "broker/cluster/expiry_gate.h"
#include "broker/log/cursor.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "partition/record_times.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kAgedReadBytes = 16u << 10;
constexpr std::size_t kAgedStepBytes = 256u << 10;
constexpr std::int64_t kAgedPauseMs = 500;         // between two searches
constexpr std::int64_t kAgedLongPauseMs = 60'000;  // at most
constexpr std::ptrdiff_t kAgedRangesSeen = 1024;   // between two searches
constexpr std::int64_t kAgedQuestionPauseMs = 1'000;

bool is_free(share::State state) {
  return state == share::State::kAvailable || state == share::State::kBackingOff;
}

// The first offset from there on that nobody holds, and that is neither finished nor parked.
Offset next_free(const share::Window& window, Offset from) {
  for (from = window.next_in_memory(from); !is_free(window.part_from(from).state);)
    from = window.next_in_memory(window.part_from(from).last + 1);
  return from;
}

// Whether a job below `end` is ready again after a delivery. A search passes the jobs that workers hold.
bool has_returned_job(const share::Window& window, Offset end) {
  for (const auto& [first, range] : window.ranges() | std::views::take(kAgedRangesSeen)) {
    if (first >= end) break;
    if (range.state == share::State::kAvailable && range.deliveries > 0) return true;
  }
  return false;
}

// Their due times by offset. A batch that cannot be unpacked has no delays.
std::map<Offset, std::int64_t> long_delays_in(const PartitionHost& host, const RecordBatchView& batch) {
  std::map<Offset, std::int64_t> delays;
  const auto visit = [&](const RecordBatchView::Record& record) {
    const auto times = partition::JobTimes::of(host.id(), batch, record, partition::RecordTimes::of(record));
    if (times.has_long_delay) delays.emplace(batch.base_offset() + record.offset_delta, times.due_ms);
    return true;
  };
  if (!kafka::unpack_each(batch, limits::kRequestBytesMax, visit)) delays.clear();
  return delays;
}

// If all free jobs of the batch have long delays, the first of their due times.
std::optional<std::int64_t> due_of_only_delays(const PartitionHost& host, const share::Window& window,
                                               const RecordBatchView& batch) {
  const auto delays = long_delays_in(host, batch);
  std::int64_t first_ms = share::kNoDeadline;
  for (Offset at = next_free(window, batch.base_offset()); at < offset_behind(batch);
       at = next_free(window, at + 1)) {
    const auto delay = delays.find(at);
    if (delay == delays.end()) return std::nullopt;
    first_ms = std::min(first_ms, delay->second);
  }
  return first_ms;
}

}  // namespace

std::int64_t AgedJobs::left_ms(std::int64_t timestamp_ms) const {
  const std::int64_t own_ms = own_left_ms(timestamp_ms);
  return own_ms < 0 && awaits_majority(timestamp_ms) ? kAgedPauseMs : own_ms;
}

// The clock needs no vote, since it follows the majority already.
bool AgedJobs::awaits_majority(std::int64_t timestamp_ms) const {
  if (timestamp_ms < *agreed_before_ms_ || own_left_ms(timestamp_ms) >= 0) return false;
  const metadata::Topic* topic = shard_.cluster().topic(host_.name().topic);
  return topic == nullptr || !topic->configs.contains("retention.ms") ||
         !shard_.expiry_gate().seems_current();
}

void AgedJobs::ask_majority() {
  const std::int64_t steady_ms = shard_.clock().monotonic_us() / 1000;
  if (steady_ms < asks_from_ms_) return;
  asks_from_ms_ = steady_ms + kAgedQuestionPauseMs;
  ask_majority_limits(host_, [before_ms = agreed_before_ms_](const multiraft::ExpiryLimits& limits) {
    *before_ms = limits.expired_before_ms;
  });
}

std::int64_t AgedJobs::own_left_ms(std::int64_t timestamp_ms) const {
  if (!host_.retention_policy().expires_jobs_itself() || timestamp_ms < 0) return share::kNoDeadline;
  const std::int64_t retention_ms = host_.replica()->retention().time_ms;
  if (retention_ms < 0) return share::kNoDeadline;
  return std::min(timestamp_ms, share::kTimeMaxMs) + std::min(retention_ms, share::kTimeMaxMs) -
         shard_.clock().due_ms();
}

std::vector<Offset> AgedJobs::young_jobs_of(const RecordBatchView& old_batch) const {
  std::vector<Offset> young;
  for (const auto& [offset, due_ms] : long_delays_in(host_, old_batch))
    if (!is_old(due_ms)) young.push_back(offset);
  return young;
}

void AgedJobs::add_parts(const share::Window& window, const RecordBatchView& batch, Search& search,
                         Found& found) const {
  const Offset end = offset_behind(batch);
  if (!host_.partition().has_committed_records(batch)) return;
  auto young = long_delays_in(host_, batch);
  std::erase_if(young, [this](const auto& delay) { return is_old(delay.second); });
  for (const auto& [offset, due_ms] : young) search.young_ms = std::min(search.young_ms, due_ms);
  search.has_passed_young |= !young.empty();
  for (Offset at = next_free(window, std::max(search.from, batch.base_offset())); at < end;) {
    const auto next = young.lower_bound(at);
    const Offset to = std::min(window.part_from(at).last + 1, next == young.end() ? end : next->first);
    if (to > at) share::append(found.parts, {at, to - 1, share::State::kFinished});
    at = next_free(window, std::max(to, at + 1));
  }
}

// A search passes long delays, and ends at the first other young job. `young_ms` is the earliest time from which a job
// that it has left ages. `again_ms` is 0 while it runs. Afterwards `from` is its end, and `has_passed_young` stays set
// only if that was the log's end.
AgedJobs::Found AgedJobs::find(const std::string& group, const share::Window& window, WakeUp& wake_up) {
  Found found;
  if (own_left_ms(0) == share::kNoDeadline) return found;
  Search& search = searches_[group];
  const std::int64_t steady_ms = shard_.clock().monotonic_us() / 1000;
  const Offset end = host_.partition().last_stable_offset();
  if (window.start() >= end) return found;
  if (awaits_majority(search.young_ms)) ask_majority();
  if (search.again_ms > steady_ms) return {{}, search.again_ms - steady_ms};
  if (search.again_ms != 0) {
    std::int64_t wait_ms = search.young_ms < 0 ? 0 : left_ms(search.young_ms) + 1;
    if (!window.parked().pages().empty())
      wait_ms = std::min(wait_ms, search.again_ms + kAgedLongPauseMs - steady_ms);
    if (wait_ms <= 0 || has_returned_job(window, search.from))
      search = {};
    else if (!search.has_passed_young || next_free(window, search.from) >= end)
      return {{}, std::min(wait_ms, kAgedLongPauseMs)};
    search.again_ms = 0;
  }
  // The jobs that are written or due later age from now on at the earliest.
  if (search.young_ms < 0) search.young_ms = std::max<std::int64_t>(shard_.clock().due_ms(), 0);
  for (std::size_t bytes = 0; bytes < kAgedStepBytes; bytes += kAgedReadBytes / 4) {
    search.from = next_free(window, std::max(search.from, host_.log_start()));
    Stretch read;
    if (search.from < end)
      read = Cursor(host_.partition_log(), search.from, Isolation::kReadCommitted, &wake_up)
                 .next_sound({kAgedReadBytes});
    if (read.pending) return {std::move(found.parts), share::kNoDeadline};
    bool has_met_young = false;
    for (const Entry& entry : read.batches) {
      const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
      bytes += entry.payload.size();
      if (is_old(entry.header.max_timestamp)) {
        add_parts(window, batch, search, found);
        continue;
      }
      const auto due_ms = due_of_only_delays(host_, window, batch);
      search.young_ms = std::min(search.young_ms, due_ms.value_or(entry.header.max_timestamp));
      search.has_passed_young = due_ms.has_value();
      has_met_young = !due_ms;
      if (!has_met_young) continue;
      search.from = std::max(search.from, batch.base_offset());
      break;
    }
    if (!has_met_young && read.was_read() && read.end > search.from) {
      search.from = read.end;
      continue;
    }
    // Parked jobs may come back at once in place of those that were finished.
    if (!found.parts.empty() || !(has_met_young || search.has_passed_young)) search.young_ms = -1;
    search.again_ms = steady_ms + kAgedPauseMs;
    found.again_in_ms = found.parts.empty() && search.young_ms < 0 ? kAgedLongPauseMs : kAgedPauseMs;
    return found;
  }
  found.again_in_ms = 0;
  return found;
}

void AgedJobs::forget_ended(const share::Groups& groups) {
  std::erase_if(searches_, [&](const auto& entry) { return groups.find(entry.first) == nullptr; });
}

}  // namespace kontiki::broker
