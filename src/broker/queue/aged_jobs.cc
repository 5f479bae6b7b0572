#include "broker/queue/aged_jobs.h"

#include "base/limits.h"
#include "broker/log/cursor.h"
#include "broker/queue/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "partition/record_times.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kAgedReadBytes = 16u << 10;
constexpr std::size_t kAgedStepBytes = 256u << 10;
constexpr std::int64_t kAgedPauseMs = 500;         // between two searches
constexpr std::int64_t kAgedLongPauseMs = 60'000;  // at most; and after one that has passed long delays

bool is_free(share::State state) {
  return state == share::State::kAvailable || state == share::State::kBackingOff;
}

// The first offset from there on that nobody holds, and that is neither finished nor parked.
Offset next_free(const share::Window& window, Offset from) {
  for (from = window.next_in_memory(from); !is_free(window.part_from(from).state);)
    from = window.next_in_memory(window.part_from(from).last + 1);
  return from;
}

}  // namespace

std::int64_t AgedJobs::left_ms(std::int64_t timestamp_ms) const {
  if (!host_.expires_jobs_itself() || timestamp_ms < 0) return share::kNoDeadline;
  const std::int64_t retention_ms = host_.replica()->retention().time_ms;
  if (retention_ms < 0) return share::kNoDeadline;
  return std::min(timestamp_ms, share::kTimeMaxMs) + std::min(retention_ms, share::kTimeMaxMs) -
         shard_.clock().due_ms();
}

// A batch that cannot be unpacked has no delays.
std::vector<Offset> AgedJobs::young_jobs_of(const RecordBatchView& old_batch) const {
  std::vector<Offset> young;
  const auto visit = [&](const RecordBatchView::Record& record) {
    const auto times =
        partition::JobTimes::of(host_.id(), old_batch, record, partition::RecordTimes::of(record));
    if (times.has_long_delay && !is_old(times.due_ms))
      young.push_back(old_batch.base_offset() + record.offset_delta);
    return true;
  };
  if (!kafka::unpack_each(old_batch, limits::kRequestBytesMax, visit)) young.clear();
  return young;
}

void AgedJobs::add_parts(const share::Window& window, const RecordBatchView& batch, Search& search,
                         Found& found) const {
  const Offset end = offset_behind(batch);
  if (!host_.partition().has_committed_records(batch)) return;
  const std::vector<Offset> young = young_jobs_of(batch);
  search.has_passed_young |= !young.empty();
  for (Offset at = next_free(window, std::max(search.from, batch.base_offset())); at < end;) {
    const auto next = std::ranges::lower_bound(young, at);
    const Offset to = std::min(window.part_from(at).last + 1, next == young.end() ? end : *next);
    if (to > at) share::append(found.parts, {at, to - 1, share::State::kFinished});
    at = next_free(window, std::max(to, at + 1));
  }
}

AgedJobs::Found AgedJobs::find(const std::string& group, const share::Window& window, WakeUp& wake_up) {
  Found found;
  if (left_ms(0) == share::kNoDeadline) return found;
  Search& search = searches_[group];
  const std::int64_t steady_ms = shard_.clock().monotonic_us() / 1000;
  const Offset end = host_.partition().last_stable_offset();
  if (window.start() >= end) return found;
  found.again_in_ms =
      std::max(search.again_ms - steady_ms, search.young_ms < 0 ? 0 : left_ms(search.young_ms) + 1);
  found.again_in_ms = std::clamp<std::int64_t>(found.again_in_ms, 0, kAgedLongPauseMs);
  if (found.again_in_ms > 0) return found;
  search.young_ms = -1;
  for (std::size_t bytes = 0; bytes < kAgedStepBytes; bytes += kAgedReadBytes / 4) {
    search.from = next_free(window, std::max(search.from, host_.log_start()));
    Stretch read;
    if (search.from < end)
      read = Cursor(host_.partition_log(), search.from, Isolation::kReadCommitted, &wake_up)
                 .next({kAgedReadBytes});
    if (read.pending) return {std::move(found.parts), share::kNoDeadline};
    for (const Entry& entry : read.batches) {
      if (!is_old(entry.header.max_timestamp)) {
        search.young_ms = entry.header.max_timestamp;
        read.end = kNoOffset;
        break;
      }
      add_parts(window, *RecordBatchView::parse(entry.payload.bytes()), search, found);
      bytes += entry.payload.size();
    }
    if (read.was_read() && read.end > search.from) {
      search.from = read.end;
      continue;
    }
    // Parked jobs may come back at once in place of those that were finished.
    if (!found.parts.empty()) search.young_ms = -1;
    const bool is_idle = found.parts.empty() && (search.has_passed_young || search.young_ms < 0);
    found.again_in_ms = is_idle ? kAgedLongPauseMs : kAgedPauseMs;
    search = {.young_ms = search.young_ms,
              .again_ms = steady_ms + (search.has_passed_young ? found.again_in_ms : kAgedPauseMs)};
    break;
  }
  return found;
}

void AgedJobs::forget_ended(const share::Groups& groups) {
  std::erase_if(searches_, [&](const auto& entry) { return groups.find(entry.first) == nullptr; });
}

}  // namespace kontiki::broker
