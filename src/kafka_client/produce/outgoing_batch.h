// OutgoingBatch: the bytes of one batch for each attempt to send it. Pure.
//
// The broker of this process gets the first attempt without a copy (env/pipe.h). It then keeps those bytes, and writes the
// offset into their header. So every further attempt has new bytes, for which only the records are read again.
#pragma once

#include "model/record_batch_builder.h"

#include <cstddef>
#include <vector>

namespace kontiki::kafka_client {

class OutgoingBatch {
 public:
  // A builder for a large batch has room for the other bytes of a Produce request around it.
  static RecordBatchBuilder builder_for(std::size_t bytes_expected);

  struct Attempt {
    Slice batch = {};
    Slice memory = {};  // if not empty, it holds the batch, and its other bytes are free
  };

  // `records` outlives it. `is_first`: no attempt has finished them yet.
  OutgoingBatch(RecordBatchBuilder& records, ProducerStamp producer, Codec codec, bool is_first = true)
      : records_(records), producer_(producer), codec_(codec), is_first_(is_first) {}

  Attempt next();
  // In place of next(): a new batch for each run of records with the same timestamp.
  std::vector<Slice> split_by_time();

 private:
  RecordBatchBuilder& records_;
  const ProducerStamp producer_;
  const Codec codec_;
  bool is_first_;
};

// The stamp of the batch that follows so many records.
ProducerStamp stamp_behind(ProducerStamp stamp, std::size_t records);

// If one piece of `frame` lies in `memory`, it writes the others around that one, and returns the frame as one piece. It
// returns `frame` as it is if they do not fit.
std::vector<Slice> joined_in(const Slice& memory, std::vector<Slice> frame);

}  // namespace kontiki::kafka_client
