#include "broker/queue/figures/durations.h"

#include <algorithm>
#include <bit>

namespace kontiki::broker {
namespace {

constexpr int kBucketsPerDoubling = 8;
constexpr std::int64_t kBucketedMsMax = (std::int64_t{1} << 34) - 1;  // in bucket 255

// The four highest bits of a time choose its bucket.
std::uint8_t bucket_of_duration(std::int64_t ms) {
  const auto time = static_cast<std::uint64_t>(std::clamp<std::int64_t>(ms, 0, kBucketedMsMax));
  const int shift = std::max(static_cast<int>(std::bit_width(time)) - 4, 0);
  return static_cast<std::uint8_t>(shift * kBucketsPerDoubling + static_cast<int>(time >> shift));
}

std::int64_t middle_of_bucket(int bucket) {
  const int shift = std::max(bucket / kBucketsPerDoubling - 1, 0);
  return (std::int64_t{2 * (bucket - shift * kBucketsPerDoubling) + 1} << shift) / 2;
}

}  // namespace

void Durations::record(std::int64_t ms, std::uint64_t count) {
  counts_[bucket_of_duration(ms)] += count;
}

void Durations::add(const Durations& other) {
  for (const auto& [bucket, count] : other.counts_) counts_[bucket] += count;
}

std::int64_t Durations::percentile_ms(std::uint64_t percent) const {
  std::uint64_t all = 0, passed = 0;
  for (const auto& [bucket, count] : counts_) all += count;
  for (const auto& [bucket, count] : counts_) {
    passed += count;
    if (100 * passed >= percent * all) return middle_of_bucket(bucket);
  }
  return -1;
}

void Durations::write(ByteWriter& out) const {
  out.fixed(static_cast<std::uint16_t>(counts_.size()));
  for (auto [bucket, count] : counts_) {
    out.fixed(bucket);
    for (; count >= 0x80; count >>= 7) out.fixed(static_cast<std::uint8_t>(count | 0x80));
    out.fixed(static_cast<std::uint8_t>(count));
  }
}

bool Durations::read(ByteReader& in) {
  for (int left = in.fixed<std::uint16_t>(); left > 0 && in.ok(); --left) {
    std::uint64_t& count = counts_[in.fixed<std::uint8_t>()];
    for (std::uint64_t shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      if (shift >= 64) return false;
      byte = in.fixed<std::uint8_t>();
      count |= (byte & 0x7f) << shift;
    }
  }
  return in.ok();
}

}  // namespace kontiki::broker
