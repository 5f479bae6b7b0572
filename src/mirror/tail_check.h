// Compares the last record of each copy with the source's record at that offset. A source that was put back to an older state
// uses its leader epochs and its offsets again, so only the records tell the two histories apart.
#pragma once

#include "mirror/home.h"
#include "model/offset_gaps.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::mirror {

struct Tail {
  enum class Finding : std::uint8_t {
    kUnknown,  // because of `problem`
    kAgrees,   // also if the copy has no record, or the source has deleted that one
    kDiffers,  // at `offset`
  };

  // The copy. Each partition may come once.
  TopicPartition at = {};
  TopicId source_id = {};
  std::int64_t start = 0;
  std::int64_t end = 0;

  Finding finding = Finding::kUnknown;
  std::int64_t offset = -1;
  std::optional<Problem> problem = {};
  bool is_beyond_source = false;  // the source has answered OFFSET_OUT_OF_RANGE, and starts below the record
  bool has_lost_job = false;      // with kDiffers: the source has a gap where the copy has an unfinished job
};

// Sets the findings. The broker `node` of this cluster leads the copies, and `source` goes to their leader at the source. It
// fails only if that link does.
Task<> check_tails(Home& home, std::int32_t node, kafka_client::Link& source, std::vector<Tail>& tails);

// It leaves out the partitions for which the leader has no offset.
Task<Offsets> offsets_by_link(kafka_client::Link& link, const std::vector<TopicPartition>& asked,
                              std::int64_t time_ms);

// The same for the offsets that a partition has lost or skipped.
Task<std::map<TopicPartition, OffsetGaps>> gaps_by_link(kafka_client::Link& link,
                                                        const std::vector<TopicPartition>& asked);

// Whether the copy has a record in `offsets`. Its leader is the broker `node`.
Task<bool> has_record_in(Home& home, std::int32_t node, Tail& tail, OffsetGap offsets);

// The reason for the stop of a copy whose tail differs.
std::string difference_of(const Tail& tail);

}  // namespace kontiki::mirror
