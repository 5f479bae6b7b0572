#include "share/id_index.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <numeric>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::size_t kIdsInBucketMax = 32;  // on average

}  // namespace

void IdIndex::Chunk::fill(const std::vector<Id>& ids) {
  bits = static_cast<unsigned>(std::bit_width(ids.size() / kIdsInBucketMax));
  starts = std::vector<std::uint32_t>((std::size_t{1} << bits) + 1);
  for (const Id& id : ids) ++starts[bucket_of(id.hash)];
  std::partial_sum(starts.begin(), starts.end(), starts.begin());
  entries = std::vector<std::uint32_t>(ids.size());
  for (const Id& id : ids) entries[--starts[bucket_of(id.hash)]] = id.hash << 16 | id.place;
}

void IdIndex::Chunk::find(std::uint32_t hash, Offset first, Offset below, std::vector<Offset>& found) const {
  const std::size_t bucket = bucket_of(hash);
  for (std::size_t i = starts[bucket]; i < starts[bucket + 1]; ++i) {
    const Offset offset = first + std::int64_t{entries[i] & 0xffff};
    if (entries[i] >> 16 == (hash & 0xffff) && offset < below) found.push_back(offset);
  }
}

void IdIndex::add(Offset offset, std::uint32_t hash, std::int64_t time_ms) {
  if (!newest_ids_.empty() && offset - newest_.first >= kChunkOffsets) {
    Chunk& chunk = chunks_[newest_.first] = {newest_.last, newest_.newest_ms};
    chunk.fill(std::exchange(newest_ids_, {}));
  }
  if (newest_ids_.empty()) newest_ = {offset, offset, time_ms};
  newest_.last = offset;
  newest_.newest_ms = std::max(newest_.newest_ms, time_ms);
  newest_ids_.push_back({hash, static_cast<std::uint16_t>(offset - newest_.first)});
  ++size_;
}

std::vector<Offset> IdIndex::find(std::uint32_t hash, Offset below, std::size_t count) const {
  std::vector<Offset> found;
  const auto add_found = [&](Offset offset) {
    if (offset < below) found.push_back(offset);
  };
  for (const Id& id : newest_ids_)
    if (id.hash == hash) add_found(newest_.first + std::int64_t{id.place});
  for (auto at = std::make_reverse_iterator(chunks_.lower_bound(below));
       at != chunks_.rend() && found.size() < count; ++at)
    at->second.find(hash, at->first, below, found);
  std::ranges::sort(found, std::greater());
  found.erase(std::ranges::unique(found).begin(), found.end());
  found.resize(std::min(found.size(), count));
  return found;
}

std::vector<Offset> IdIndex::find_any(std::vector<std::uint32_t> hashes, Offset below) const {
  std::ranges::sort(hashes);
  std::vector<Offset> found;
  for (const auto& [first, chunk] : chunks_)
    for (const std::uint32_t hash : hashes) chunk.find(hash, first, below, found);
  for (const Id& id : newest_ids_)
    if (const Offset offset = newest_.first + std::int64_t{id.place};
        offset < below && std::ranges::binary_search(hashes, id.hash))
      found.push_back(offset);
  std::ranges::sort(found);
  return found;
}

std::size_t IdIndex::bytes() const {
  std::size_t sum = newest_ids_.capacity() * sizeof(Id);
  for (const auto& [first, chunk] : chunks_)
    sum += sizeof chunk + (chunk.starts.capacity() + chunk.entries.capacity()) * sizeof(std::uint32_t);
  return sum;
}

std::optional<IdIndex::Span> IdIndex::next_span(Offset from) const {
  const auto at = chunks_.lower_bound(from);
  if (at == chunks_.end()) return std::nullopt;
  return Span{at->first, at->second.last, at->second.newest_ms, at->second.entries.size()};
}

// Fewer ids need no more buckets, so the bits of the hashes that are gone are not missed.
void IdIndex::keep_only(const Span& span, const std::function<bool(Offset)>& stays) {
  Chunk& chunk = chunks_.at(span.first);
  std::vector<Id> ids;
  for (std::size_t bucket = 0; bucket + 1 < chunk.starts.size(); ++bucket)
    for (std::size_t i = chunk.starts[bucket]; i < chunk.starts[bucket + 1]; ++i) {
      const Id id{static_cast<std::uint32_t>(bucket << (32 - chunk.bits)) | chunk.entries[i] >> 16,
                  static_cast<std::uint16_t>(chunk.entries[i])};
      if (stays(span.first + std::int64_t{id.place})) ids.push_back(id);
    }
  size_ -= chunk.entries.size() - ids.size();
  if (ids.empty())
    chunks_.erase(span.first);
  else
    chunk.fill(ids);
}

void IdIndex::forget_below(Offset offset) {
  for (; !chunks_.empty() && chunks_.begin()->second.last < offset; chunks_.erase(chunks_.begin()))
    size_ -= chunks_.begin()->second.entries.size();
  if (newest_.last < offset) size_ -= std::exchange(newest_ids_, {}).size();
}

}  // namespace kontiki::share
