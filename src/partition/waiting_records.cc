#include "partition/waiting_records.h"

#include <algorithm>
#include <span>
#include <utility>

namespace kontiki::partition {
namespace {

constexpr std::size_t kChunkRecordsMax = 256;  // a larger chunk is split in half
constexpr std::size_t kChunkGrowth = 8;        // doubling would leave a third of the memory unused

}  // namespace

std::vector<WaitingRecord> WaitingRecords::after(const WaitingRecord& record, std::size_t count) const {
  std::vector<WaitingRecord> following;
  if (empty()) return following;
  for (const WaitingRecord& next : std::views::join(std::span(chunks_).subspan(chunk_of(record)))) {
    if (following.size() == count) break;
    if (next > record) following.push_back(next);
  }
  return following;
}

bool WaitingRecords::contains(const WaitingRecord& record) const {
  return !empty() && std::ranges::binary_search(chunks_[chunk_of(record)], record);
}

std::size_t WaitingRecords::memory_bytes() const {
  std::size_t bytes = chunks_.capacity() * sizeof(Chunk);
  for (const Chunk& chunk : chunks_) bytes += chunk.capacity() * sizeof(WaitingRecord);
  return bytes;
}

bool WaitingRecords::insert(const WaitingRecord& record) {
  if (empty()) {
    chunks_.push_back({record});
    size_ = 1;
    return true;
  }
  const std::size_t index = chunk_of(record);
  Chunk& chunk = chunks_[index];
  const auto place = std::ranges::lower_bound(chunk, record) - chunk.begin();
  if (place < std::ssize(chunk) && chunk.begin()[place] == record) return false;
  if (chunk.size() == chunk.capacity()) chunk.reserve(chunk.size() + kChunkGrowth);
  chunk.insert(chunk.begin() + place, record);
  ++size_;
  if (chunk.size() > kChunkRecordsMax) {
    Chunk second_half(chunk.begin() + kChunkRecordsMax / 2, chunk.end());
    chunk.resize(kChunkRecordsMax / 2);
    chunk.shrink_to_fit();
    chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(index) + 1, std::move(second_half));
  }
  return true;
}

bool WaitingRecords::erase(const WaitingRecord& record) {
  if (empty()) return false;
  const std::size_t index = chunk_of(record);
  Chunk& chunk = chunks_[index];
  const auto at = std::ranges::lower_bound(chunk, record);
  if (at == chunk.end() || *at != record) return false;
  chunk.erase(at);
  if (--size_ == 0) {
    *this = WaitingRecords();
    return true;
  }
  if (chunk.capacity() - chunk.size() > 2 * kChunkGrowth) chunk.shrink_to_fit();
  join_if_small(index);
  if (index > 0) join_if_small(index - 1);
  return true;
}

bool operator==(const WaitingRecords& a, const WaitingRecords& b) {
  return a.size_ == b.size_ && std::ranges::equal(a.all(), b.all());
}

std::size_t WaitingRecords::chunk_of(const WaitingRecord& record) const {
  const auto found = std::partition_point(chunks_.begin(), chunks_.end() - 1,
                                          [&](const Chunk& chunk) { return chunk.back() < record; });
  return static_cast<std::size_t>(found - chunks_.begin());
}

// Cancellations could otherwise leave a chunk for each record.
void WaitingRecords::join_if_small(std::size_t first) {
  if (first + 1 >= chunks_.size()) return;
  Chunk& left = chunks_[first];
  const Chunk& right = chunks_[first + 1];
  if (!left.empty() && !right.empty() && left.size() + right.size() > kChunkRecordsMax / 2) return;
  left.reserve(left.size() + right.size());
  left.insert(left.end(), right.begin(), right.end());
  chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(first) + 1);
}

}  // namespace kontiki::partition
