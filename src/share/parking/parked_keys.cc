#include "share/parking/parked_keys.h"

#include <algorithm>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::size_t kPairsAtOnce = 16'384;

std::uint32_t bucket_of_key(KeyHash key) {
  return static_cast<std::uint32_t>(key >> 32);
}

}  // namespace

ParkedKeys::Pair ParkedKeys::Pair::of(KeyHash key, std::uint16_t slot, Rank rank) {
  return {static_cast<std::uint64_t>(rank.place.value) << 16 | slot, rank.turn,
          static_cast<std::uint32_t>(key)};
}

std::optional<ParkedKeys::Front> ParkedKeys::front(KeyHash key) const {
  const auto bucket = buckets_.find(bucket_of_key(key));
  if (bucket == buckets_.end()) return std::nullopt;
  const Pair* first = nullptr;
  for (const Pair& pair : bucket->second)
    if (pair.hash == static_cast<std::uint32_t>(key) && (first == nullptr || pair.rank() < first->rank()))
      first = &pair;
  if (first == nullptr) return std::nullopt;
  return Front{first->rank(), slots_[first->slot()].page, slots_[first->slot()].wait};
}

void ParkedKeys::open(Index page, Wait wait) {
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<std::uint16_t>(slots_.size()));
    slots_.emplace_back();
  }
  slot_of_[page] = free_slots_.back();
  slots_[free_slots_.back()] = {page, wait};
  free_slots_.pop_back();
}

void ParkedKeys::add(KeyHash key, Index page, Rank first) {
  std::vector<Pair>& pairs = buckets_[bucket_of_key(key)];
  if (pairs.size() == pairs.capacity()) pairs.reserve(pairs.size() + pairs.size() / 8 + 2);
  pairs.push_back(Pair::of(key, slot_of_.at(page), first));
}

void ParkedKeys::change(KeyHash key, Index page, std::optional<Rank> first) {
  const auto bucket = buckets_.find(bucket_of_key(key));
  if (bucket == buckets_.end()) return;
  std::vector<Pair>& pairs = bucket->second;
  const std::uint16_t slot = slot_of_.at(page);
  const auto at = std::ranges::find_if(pairs, [&](const Pair& pair) {
    return pair.hash == static_cast<std::uint32_t>(key) && pair.slot() == slot;
  });
  if (at == pairs.end()) return;
  *at = first ? Pair::of(key, slot, *first) : pairs.back();
  if (first) return;
  pairs.pop_back();
  if (pairs.capacity() > 2 * pairs.size() + 2) pairs.shrink_to_fit();
  if (pairs.empty()) buckets_.erase(bucket);
}

void ParkedKeys::close(Index page) {
  if (const auto closed = slot_of_.extract(page)) free_slots_.push_back(closed.mapped());
}

std::optional<std::vector<KeyHash>> ParkedKeys::next_behind(std::uint32_t& from) const {
  auto bucket = buckets_.lower_bound(from);
  if (bucket == buckets_.end()) return std::nullopt;
  std::vector<KeyHash> keys;
  for (std::size_t seen = 0; bucket != buckets_.end() && seen < kPairsAtOnce; ++bucket) {
    std::vector<Pair> pairs = bucket->second;
    std::ranges::sort(pairs, {}, [](const Pair& pair) { return std::pair(pair.hash, pair.rank()); });
    for (std::size_t i = 0; i < pairs.size(); ++i)
      if ((i == 0 || pairs[i].hash != pairs[i - 1].hash) && slots_[pairs[i].slot()].wait == Wait::kKey)
        keys.push_back(KeyHash{bucket->first} << 32 | pairs[i].hash);
    seen += pairs.size();
    from = bucket->first + 1;
  }
  return keys;
}

void ParkedKeys::note_unknown(Index page, Wait wait, std::span<const Row> rows) {
  if (const auto before = unknown_from_.extract(page)) unknown_.erase({before.mapped(), page});
  Offset first = kOffsetMax;
  for (const Row& row : rows)
    if (lacks_key(row, wait)) first = std::min(first, row.offset);
  if (first == kOffsetMax) return;
  unknown_from_[page] = first;
  unknown_.emplace(first, page);
}

std::pair<Offset, Index> ParkedKeys::first_unknown() const {
  return unknown_.empty() ? std::pair(kOffsetMax, Index(0)) : *unknown_.begin();
}

}  // namespace kontiki::share
