#include "share/offset_bitmap.h"

#include "share/extremes.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <span>

namespace kontiki::share {
namespace {

constexpr std::int64_t kChunkOffsets = 65'536;
constexpr std::size_t kChunkWords = kChunkOffsets / 64;
constexpr std::size_t kChunkListMax = 4'096;  // as large as the words
constexpr std::size_t kChunkHeaderBytes = 8 + 4;

std::int64_t chunk_of(Offset offset) {
  return offset.value - offset.value % kChunkOffsets;
}

// The nearest place in the chunk.
std::size_t place_in_chunk(std::int64_t chunk, Offset offset) {
  return static_cast<std::size_t>(std::clamp<std::int64_t>(offset.value - chunk, 0, kChunkOffsets - 1));
}

// The bits of this word from `first` to `last`, which count from the chunk's start.
std::uint64_t bits_between(std::size_t word, std::size_t first, std::size_t last) {
  constexpr std::uint64_t kAll = ~std::uint64_t{0};
  return (word == first / 64 ? kAll << (first % 64) : kAll) &
         (word == last / 64 ? kAll >> (63 - last % 64) : kAll);
}

template <class Number>
bool read_numbers(ByteReader& in, std::vector<Number>& numbers, std::size_t count) {
  const Bytes bytes = in.raw(count * sizeof(Number));
  if (!in.ok()) return false;
  numbers.resize(count);
  std::memcpy(numbers.data(), bytes.data(), bytes.size());
  return true;
}

}  // namespace

// ---- a chunk --------------------------------------------------------------------------------------------

std::optional<std::size_t> OffsetBitmap::Chunk::next(std::size_t first) const {
  if (words.empty()) {
    const auto at = std::lower_bound(list.begin(), list.end(), first);
    return at == list.end() ? std::nullopt : std::optional<std::size_t>(*at);
  }
  for (std::size_t word = first / 64; word < kChunkWords; ++word)
    if (const std::uint64_t bits = words[word] & bits_between(word, first, kChunkOffsets - 1); bits != 0)
      return word * 64 + static_cast<std::size_t>(std::countr_zero(bits));
  return std::nullopt;
}

std::size_t OffsetBitmap::Chunk::count_in(std::size_t first, std::size_t last) const {
  if (first == 0 && last == kChunkOffsets - 1) return count;
  if (words.empty())
    return static_cast<std::size_t>(std::upper_bound(list.begin(), list.end(), last) -
                                    std::lower_bound(list.begin(), list.end(), first));
  std::size_t found = 0;
  for (std::size_t word = first / 64; word <= last / 64; ++word)
    found += static_cast<std::size_t>(std::popcount(words[word] & bits_between(word, first, last)));
  return found;
}

// It does not have that offset yet.
void OffsetBitmap::Chunk::insert(std::size_t low) {
  if (++count == kChunkListMax + 1) {
    words.resize(kChunkWords);
    for (const std::size_t one : list) words[one / 64] |= std::uint64_t{1} << (one % 64);
    list = std::vector<std::uint16_t>();
  }
  if (words.empty()) {
    if (list.size() == list.capacity()) list.reserve(list.size() + list.size() / 4 + 4);
    list.insert(std::lower_bound(list.begin(), list.end(), low), static_cast<std::uint16_t>(low));
  } else {
    words[low / 64] |= std::uint64_t{1} << (low % 64);
  }
}

void OffsetBitmap::Chunk::erase(std::size_t first, std::size_t last) {
  count -= count_in(first, last);
  if (words.empty()) {
    list.erase(std::lower_bound(list.begin(), list.end(), first),
               std::upper_bound(list.begin(), list.end(), last));
    if (list.capacity() > 2 * list.size() + 8) list.shrink_to_fit();
    return;
  }
  for (std::size_t word = first / 64; word <= last / 64; ++word)
    words[word] &= ~bits_between(word, first, last);
  if (count > kChunkListMax) return;
  list.reserve(count);
  for (std::size_t word = 0; word < kChunkWords; ++word)
    for (std::uint64_t bits = words[word]; bits != 0; bits &= bits - 1)
      list.push_back(
          static_cast<std::uint16_t>(word * 64 + static_cast<std::size_t>(std::countr_zero(bits))));
  words = std::vector<std::uint64_t>();
}

std::size_t OffsetBitmap::Chunk::saved_bytes() const {
  return count == 0 ? 0 : kChunkHeaderBytes + 2 * std::min(count, kChunkListMax);
}

// ---- the set --------------------------------------------------------------------------------------------

bool OffsetBitmap::contains(Offset offset) const {
  return !empty() && count_in(offset, offset) == 1;
}

std::optional<Offset> OffsetBitmap::next(Offset from) const {
  for (auto at = chunks_.lower_bound(chunk_of(from)); at != chunks_.end(); ++at)
    if (const auto low = at->second.next(place_in_chunk(at->first, from)))
      return Offset(at->first + static_cast<std::int64_t>(*low));
  return std::nullopt;
}

Offset OffsetBitmap::highest() const {
  const auto& [first, chunk] = *chunks_.rbegin();
  if (chunk.words.empty()) return Offset(first + chunk.list.back());
  std::size_t word = kChunkWords - 1;
  while (chunk.words[word] == 0) --word;
  return Offset(first + static_cast<std::int64_t>(word * 64) + 63 - std::countl_zero(chunk.words[word]));
}

std::int64_t OffsetBitmap::count_in(Offset first, Offset last) const {
  if (last < first) return 0;
  std::size_t found = 0;
  for (auto at = chunks_.lower_bound(chunk_of(first)); at != chunks_.end() && at->first <= last.value; ++at)
    found += at->second.count_in(place_in_chunk(at->first, first), place_in_chunk(at->first, last));
  return static_cast<std::int64_t>(found);
}

void OffsetBitmap::insert(Offset offset) {
  Chunk& chunk = chunks_[chunk_of(offset)];
  const std::size_t low = place_in_chunk(chunk_of(offset), offset);
  if (chunk.count_in(low, low) == 1) return;
  saved_bytes_ -= chunk.saved_bytes();
  chunk.insert(low);
  saved_bytes_ += chunk.saved_bytes();
  ++count_;
}

std::int64_t OffsetBitmap::erase(Offset first, Offset last) {
  if (last < first) return 0;
  const std::int64_t before = count_;
  for (auto at = chunks_.lower_bound(chunk_of(first)); at != chunks_.end() && at->first <= last.value;) {
    Chunk& chunk = at->second;
    saved_bytes_ -= chunk.saved_bytes();
    count_ -= static_cast<std::int64_t>(chunk.count);
    chunk.erase(place_in_chunk(at->first, first), place_in_chunk(at->first, last));
    count_ += static_cast<std::int64_t>(chunk.count);
    saved_bytes_ += chunk.saved_bytes();
    at = chunk.count == 0 ? chunks_.erase(at) : std::next(at);
  }
  return before - count_;
}

void OffsetBitmap::write(ByteWriter& out) const {
  out.fixed(static_cast<std::uint32_t>(chunks_.size()));
  for (const auto& [first, chunk] : chunks_) {
    out.fixed(first);
    out.fixed(static_cast<std::uint32_t>(chunk.count));
    out.raw(std::as_bytes(std::span(chunk.list)));
    out.raw(std::as_bytes(std::span(chunk.words)));
  }
}

bool OffsetBitmap::read(ByteReader& in) {
  *this = OffsetBitmap();
  for (std::size_t left = in.count(kChunkHeaderBytes); left > 0; --left) {
    const auto first = in.fixed<std::int64_t>();
    Chunk chunk{.count = in.fixed<std::uint32_t>()};
    const bool is_next = first >= 0 && first <= kOffsetMax.value && first % kChunkOffsets == 0 &&
                         (empty() || first > chunks_.rbegin()->first);
    if (!is_next || chunk.count == 0) return false;
    if (chunk.count <= kChunkListMax) {
      if (!read_numbers(in, chunk.list, chunk.count)) return false;
      if (std::ranges::adjacent_find(chunk.list, std::greater_equal()) != chunk.list.end()) return false;
    } else {
      if (!read_numbers(in, chunk.words, kChunkWords)) return false;
      if (chunk.count_in(0, 0) + chunk.count_in(1, kChunkOffsets - 1) != chunk.count) return false;
    }
    count_ += static_cast<std::int64_t>(chunk.count);
    saved_bytes_ += chunk.saved_bytes();
    chunks_.emplace_hint(chunks_.end(), first, std::move(chunk));
  }
  return in.ok();
}

}  // namespace kontiki::share
