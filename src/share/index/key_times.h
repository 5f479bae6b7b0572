// KeyTimes: a time for each of millions of keys, at about 13 bytes a key. A plain value. The result of each function
// depends only on what write() saves, so replicas stay equal.
#pragma once

#include "base/bytes_io.h"
#include "share/parking/page.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::share {

class KeyTimes {
 public:
  // A further key takes the place of one with an early time. Replicas must have the same bound.
  static constexpr std::size_t kKeysMax = 10'000'000;

  KeyTimes() = default;
  explicit KeyTimes(std::size_t keys_max) : keys_max_(keys_max) {}

  std::size_t size() const { return size_; }
  bool is_full() const { return size_ >= keys_max_; }
  std::size_t memory_bytes() const;
  // Keys and times have 48 bits. A time outside of these becomes the nearest one.
  std::optional<std::int64_t> find(KeyHash key) const;
  void set(KeyHash key, std::int64_t ms);
  void change_all(const std::function<std::int64_t(std::int64_t)>& change);
  // Looks at up to `count` keys behind those of the last call, and forgets the times before `ms`.
  void sweep(std::size_t count, std::int64_t ms);

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const KeyTimes& a, const KeyTimes& b);
  std::string broken_invariant() const;  // empty if all hold

 private:
  struct Item {
    std::uint32_t key_low = 0;
    std::uint16_t key_high = 0;
    std::uint16_t ms_high = 0;
    std::uint32_t ms_low = 0;

    static Item of(KeyHash its_key, std::int64_t its_ms);
    KeyHash key() const { return KeyHash{key_high} << 32 | key_low; }
    std::int64_t ms() const { return std::int64_t{ms_high} << 32 | ms_low; }
  };
  using Chunks = std::map<KeyHash, std::vector<Item>>;

  void make_room();

  std::size_t keys_max_ = kKeysMax;
  // Invariant: none is empty. The keys of a chunk rise, from behind the previous chunk's name up to its own name.
  Chunks chunks_;
  KeyHash sweep_from_ = 0;
  std::int64_t latest_ms_ = 0;  // Invariant: no time is later.
  std::size_t size_ = 0;        // Derived.
};

}  // namespace kontiki::share
