// Partitioner: the rule by which a key chooses its partition. All writers of Kontiki use it. Pure.
#pragma once

#include "base/slice.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki::kafka {

enum class Partitioner : std::uint8_t {
  kMurmur2,  // the default of Java's producer
  kCrc32,    // the default of librdkafka
  kFnv1a,    // the default of Sarama
};

// By the value of a topic's key.partitioner. None: the topic leaves the choice to each writer.
std::optional<Partitioner> partitioner_named(std::string_view value);

// `partitions` is at least 1.
std::int32_t partition_of_key(Partitioner partitioner, Bytes key, std::size_t partitions);

}  // namespace kontiki::kafka
