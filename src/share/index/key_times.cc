#include "share/index/key_times.h"

#include "base/fields.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::int64_t kLargestOf48Bits = (std::int64_t{1} << 48) - 1;
constexpr KeyHash kLastChunkName = KeyHash{1} << 48;
constexpr std::size_t kChunkKeysMax = 512;
constexpr std::size_t kChunkGrowthKeys = 32;
constexpr std::size_t kChunkOverheadBytes = 96;  // its node, and the allocator's share
constexpr std::size_t kKeysToMakeRoom = 32;      // of which the earliest goes

}  // namespace

KeyTimes::Item KeyTimes::Item::of(KeyHash its_key, std::int64_t its_ms) {
  its_ms = std::clamp<std::int64_t>(its_ms, 0, kLargestOf48Bits);
  return {static_cast<std::uint32_t>(its_key), static_cast<std::uint16_t>(its_key >> 32),
          static_cast<std::uint16_t>(its_ms >> 32), static_cast<std::uint32_t>(its_ms)};
}

std::size_t KeyTimes::memory_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [name, items] : chunks_) bytes += kChunkOverheadBytes + items.capacity() * sizeof(Item);
  return bytes;
}

std::optional<std::int64_t> KeyTimes::find(KeyHash key) const {
  const auto chunk = chunks_.lower_bound(key);
  if (chunk == chunks_.end()) return std::nullopt;
  const auto at = std::ranges::lower_bound(chunk->second, key, {}, &Item::key);
  return at != chunk->second.end() && at->key() == key ? std::optional(at->ms()) : std::nullopt;
}

void KeyTimes::set(KeyHash key, std::int64_t ms) {
  const Item item = Item::of(key, ms);
  while (is_full() && !find(item.key())) make_room();
  latest_ms_ = std::max(latest_ms_, item.ms());
  const auto chunk = chunks_.lower_bound(item.key());
  std::vector<Item>& items = chunk == chunks_.end() ? chunks_[kLastChunkName] : chunk->second;
  const auto at = std::ranges::lower_bound(items, item.key(), {}, &Item::key);
  if (at != items.end() && at->key() == item.key()) return void(*at = item);
  const std::ptrdiff_t place = at - items.begin();
  if (items.size() == items.capacity()) items.reserve(items.size() + kChunkGrowthKeys);
  items.insert(items.begin() + place, item);
  ++size_;
  if (items.size() < kChunkKeysMax) return;
  const auto middle = items.begin() + std::ssize(items) / 2;
  chunks_.emplace(std::prev(middle)->key(), std::vector<Item>(items.begin(), middle));
  items = std::vector<Item>(middle, items.end());
}

void KeyTimes::make_room() {
  const Item* earliest = nullptr;
  std::size_t left = kKeysToMakeRoom;
  const KeyHash from = sweep_from_;
  KeyHash behind = 0;
  for (auto chunk = chunks_.lower_bound(from); chunk != chunks_.end() && left > 0; ++chunk)
    for (auto at = std::ranges::lower_bound(chunk->second, from, {}, &Item::key);
         at != chunk->second.end() && left > 0; ++at, --left) {
      if (earliest == nullptr || at->ms() < earliest->ms()) earliest = &*at;
      behind = at->key() + 1;
    }
  sweep_from_ = behind;
  if (earliest == nullptr) return;
  const auto chunk = chunks_.lower_bound(earliest->key());
  chunk->second.erase(std::ranges::lower_bound(chunk->second, earliest->key(), {}, &Item::key));
  if (chunk->second.empty()) chunks_.erase(chunk);
  --size_;
}

void KeyTimes::change_all(const std::function<std::int64_t(std::int64_t)>& change) {
  latest_ms_ = 0;
  for (auto& [name, items] : chunks_)
    for (Item& item : items) {
      item = Item::of(item.key(), change(item.ms()));
      latest_ms_ = std::max(latest_ms_, item.ms());
    }
}

void KeyTimes::sweep(std::size_t count, std::int64_t ms) {
  if (latest_ms_ < ms) return void(*this = KeyTimes(keys_max_));
  auto left = static_cast<std::ptrdiff_t>(count);
  for (auto chunk = chunks_.lower_bound(sweep_from_); chunk != chunks_.end() && left > 0;) {
    std::vector<Item>& items = chunk->second;
    const auto first = std::ranges::lower_bound(items, sweep_from_, {}, &Item::key);
    const auto end = first + std::min(left, items.end() - first);
    left -= end - first;
    if (first != end) sweep_from_ = std::prev(end)->key() + 1;
    const auto kept = std::remove_if(first, end, [ms](const Item& item) { return item.ms() < ms; });
    size_ -= static_cast<std::size_t>(end - kept);
    items.erase(kept, end);
    if (items.capacity() > items.size() + 2 * kChunkGrowthKeys) items.shrink_to_fit();
    chunk = items.empty() ? chunks_.erase(chunk) : std::next(chunk);
  }
  if (left > 0) sweep_from_ = 0;
}

void KeyTimes::write(ByteWriter& out) const {
  write_fields(out, PlainFields{}, sweep_from_, latest_ms_, static_cast<std::uint32_t>(size_));
  for (const auto& [name, items] : chunks_)
    for (const Item& item : items)
      write_fields(out, PlainFields{}, item.key() | std::uint64_t{item.ms_high} << 48, item.ms_low);
}

bool KeyTimes::read(ByteReader& in) {
  *this = KeyTimes(keys_max_);
  if (!read_fields(in, PlainFields{}, sweep_from_, latest_ms_)) return false;
  size_ = in.count(sizeof(Item));
  for (std::size_t left = size_; left > 0;) {
    std::vector<Item> items(std::min(left, kChunkKeysMax / 2));
    for (Item& item : items)
      if (!read_fields(in, PlainFields{}, item.key_low, item.key_high, item.ms_high, item.ms_low))
        return false;
    left -= items.size();
    const KeyHash name = items.back().key();
    if (!chunks_.empty() && name <= chunks_.rbegin()->first) return false;
    chunks_.emplace_hint(chunks_.end(), name, std::move(items));
  }
  return in.ok() && broken_invariant().empty();
}

bool operator==(const KeyTimes& a, const KeyTimes& b) {
  if (a.size_ != b.size_ || a.sweep_from_ != b.sweep_from_ || a.latest_ms_ != b.latest_ms_) return false;
  for (const auto& [name, items] : a.chunks_)
    for (const KeyTimes::Item& item : items)
      if (b.find(item.key()) != item.ms()) return false;
  return true;
}

std::string KeyTimes::broken_invariant() const {
  KeyHash from = 0;
  std::size_t count = 0;
  for (const auto& [name, items] : chunks_) {
    if (items.empty()) return "a chunk of keys is empty";
    for (const Item& item : items) {
      if (item.key() < from || item.key() > name) return "the keys do not rise";
      if (item.ms() > latest_ms_) return "a time lies behind the latest one";
      from = item.key() + 1;
    }
    from = name + 1;
    count += items.size();
  }
  return count == size_ && size_ <= keys_max_ ? "" : "the count of the keys is wrong";
}

}  // namespace kontiki::share
