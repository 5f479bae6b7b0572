#include "kafka/partitioner.h"

#include <zlib.h>

#include <cstring>

namespace kontiki::kafka {
namespace {

// Kafka's murmur2, without its sign bit.
std::uint32_t murmur2_of(Bytes key) {
  constexpr std::uint32_t kSeed = 0x9747b28c;
  constexpr std::uint32_t kMix = 0x5bd1e995;
  std::uint32_t hash = kSeed ^ static_cast<std::uint32_t>(key.size());
  for (std::uint32_t word = 0; key.size() >= 4; key = key.subspan(4)) {
    std::memcpy(&word, key.data(), 4);
    word *= kMix;
    hash = hash * kMix ^ (word ^ word >> 24) * kMix;
  }
  if (!key.empty()) {
    std::uint32_t rest = 0;
    std::memcpy(&rest, key.data(), key.size());
    hash = (hash ^ rest) * kMix;
  }
  hash = (hash ^ hash >> 13) * kMix;
  return (hash ^ hash >> 15) & INT32_MAX;
}

}  // namespace

std::optional<Partitioner> partitioner_named(std::string_view value) {
  if (value == "murmur2") return Partitioner::kMurmur2;
  if (value == "crc32") return Partitioner::kCrc32;
  return std::nullopt;
}

std::int32_t partition_of_key(Partitioner partitioner, Bytes key, std::size_t partitions) {
  const std::size_t hash = partitioner == Partitioner::kMurmur2
                               ? murmur2_of(key)
                               : crc32_z(0, reinterpret_cast<const Bytef*>(key.data()), key.size());
  return static_cast<std::int32_t>(hash % partitions);
}

}  // namespace kontiki::kafka
