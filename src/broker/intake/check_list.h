// CheckList: which rows of the table in checks.cc a topic needs. A plain value, one for each partition.
#pragma once

#include "metadata/settings/topic_configs.h"

#include <cstdint>

namespace kontiki::broker::intake {

// The writer of a batch.
enum class Origin : std::uint8_t {
  kProducer,
  kMove,  // another partition, or this one: due records, dead letters and redriven jobs
};

// One bit for each row.
struct CheckList {
  std::uint16_t of_compressed = 0;    // for a producer's compressed batch
  std::uint16_t of_uncompressed = 0;  // without what Partition::admit has checked
  std::uint16_t of_moved = 0;
  // The last step stores every batch in this way.
  metadata::Compression compression = {};

  static CheckList of(const metadata::TopicSettings& topic);
  std::uint16_t rows(Origin origin, bool is_compressed) const {
    if (origin == Origin::kMove) return of_moved;
    return is_compressed ? of_compressed : of_uncompressed;
  }
};

}  // namespace kontiki::broker::intake
