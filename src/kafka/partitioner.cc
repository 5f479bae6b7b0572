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

// The magnitude of the hash as a signed number.
std::uint32_t fnv1a_of(Bytes key) {
  std::uint32_t hash = 0x811c9dc5;
  for (const std::byte byte : key) hash = (hash ^ std::to_integer<std::uint32_t>(byte)) * 0x01000193;
  return hash > INT32_MAX ? 0 - hash : hash;
}

std::size_t hash_of_key(Partitioner partitioner, Bytes key) {
  if (partitioner == Partitioner::kMurmur2) return murmur2_of(key);
  if (partitioner == Partitioner::kFnv1a) return fnv1a_of(key);
  return crc32_z(0, reinterpret_cast<const Bytef*>(key.data()), key.size());
}

}  // namespace

std::optional<Partitioner> partitioner_named(std::string_view value) {
  if (value == "murmur2") return Partitioner::kMurmur2;
  if (value == "crc32") return Partitioner::kCrc32;
  if (value == "fnv1a") return Partitioner::kFnv1a;
  return std::nullopt;
}

std::int32_t partition_of_key(Partitioner partitioner, Bytes key, std::size_t partitions) {
  return static_cast<std::int32_t>(hash_of_key(partitioner, key) % partitions);
}

}  // namespace kontiki::kafka
