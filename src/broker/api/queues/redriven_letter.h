// A dead letter on its way through a redrive. Pure.
#pragma once

#include "base/slice.h"
#include "kafka/dead_letter.h"
#include "model/ids.h"
#include "model/record_batch.h"

#include <cstdint>
#include <deque>
#include <vector>

namespace kontiki::broker {

struct RedrivenLetter {
  Offset offset;
  kafka::DeadLetter facts;
  std::int64_t timestamp_ms;
  // It names the partition that wrote the letter. It is none if a client did.
  ProducerId mover;
  // This is a batch of one record. It is empty while that record is still at the origin.
  Slice content;
  // This is the letter itself, if its content was not copied.
  Slice pointer;

  // Whether this letter waits for a record of the same partition as the other.
  bool shares_origin(const RedrivenLetter& other) const;
};

// The record points into the batch.
RecordBatchView::Record only_record(const Slice& batch);

// The rising offsets to fetch from the origin of the first letter. One fetch serves many letters, so that a batch of
// originals is not unpacked once for each.
std::vector<Offset> offsets_to_fetch(const std::deque<RedrivenLetter>& letters, bool fetches_singly);

}  // namespace kontiki::broker
