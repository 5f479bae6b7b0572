#include "storage/read_cache.h"

#include <algorithm>
#include <limits>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kCachedUpkeeps = 30;
constexpr std::size_t kBegunMax = 16;
constexpr std::size_t kBegunBytesMin = 32U << 10;  // a smaller batch is read quickly

}  // namespace

void ReadCache::add(const Log& log, Index to) {
  if (!log.has_consumers || options_.read_cache_bytes == 0) return forget(log.id);
  const std::uint64_t before = bytes_;
  for (Index i = log.tail.first(); i <= to; ++i) {
    const Entry& entry = log.tail.at(i).entry;
    if (entry.header.kind != EntryKind::kData) continue;
    logs_[log.id].push_back(entry);
    bytes_ += bytes_of(entry);
  }
  if (bytes_ != before) added_.push_back({log.id, to, upkeeps_});
  while (bytes_ > options_.read_cache_bytes) drop_oldest();
}

void ReadCache::forget(LogId log_id) {
  std::erase_if(begun_, [log_id](const auto& one) { return one.first == log_id; });
  drop_to(log_id, Index(std::numeric_limits<std::uint64_t>::max()));
}

void ReadCache::drop_old() {
  ++upkeeps_;
  begun_.clear();
  while (!added_.empty() && upkeeps_ - added_.front().upkeep > kCachedUpkeeps) drop_oldest();
}

void ReadCache::drop_oldest() {
  drop_to(added_.front().log_id, added_.front().to);
  added_.pop_front();
}

void ReadCache::drop_to(LogId log_id, Index to) {
  const auto log = logs_.find(log_id);
  if (log == logs_.end()) return;
  Queue<Entry>& entries = log->second;
  for (; !entries.empty() && entries.front().header.index <= to; entries.pop_front())
    bytes_ -= bytes_of(entries.front());
  if (entries.empty()) logs_.erase(log);
}

std::span<const Entry> ReadCache::from_offset(LogId log_id, Offset from) const {
  const auto log = logs_.find(log_id);
  if (log == logs_.end() || from < log->second.front().header.base_offset) return {};
  const auto end_of = [](const Entry& entry) { return entry.header.next_offset(); };
  return {std::ranges::upper_bound(log->second, from, {}, end_of), log->second.end()};
}

void ReadCache::add_begun(LogId log_id, const Entry& batch) {
  const std::size_t bytes_max = options_.read_cache_bytes / 8;
  if (batch.payload.size() < kBegunBytesMin || batch.payload.size() > bytes_max) return;
  begun_.emplace_back(log_id, batch);
  std::size_t bytes = 0;
  for (const auto& one : begun_) bytes += one.second.payload.size();
  for (; bytes > bytes_max || begun_.size() > kBegunMax; begun_.pop_front())
    bytes -= begun_.front().second.payload.size();
}

const Entry* ReadCache::begun(LogId log_id, Offset from) const {
  for (const auto& [its_log, batch] : begun_)
    if (its_log == log_id && batch.header.base_offset < from && from < batch.header.next_offset())
      return &batch;
  return nullptr;
}

}  // namespace kontiki::storage
