// BatchWindow: the batches of one partition that have no outcome yet, with their sequences. It decides for each
// of our producers what an answer means, and what is sent again. Pure.
//
// Up to five batches are in flight, since a broker recognises the repeats of so many. After a failure the window waits for
// all answers, and goes on with its oldest batch alone. A refused batch passes its sequence on if no other one is in
// flight. Any other failed batch leaves a gap, so the later ones begin a new epoch (KIP-360). A batch that may be written
// keeps its sequence until a broker has judged it.
#pragma once

#include "kafka/error.h"
#include "kafka_client/produce/outgoing_batch.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace kontiki::kafka_client {

struct PackedBatch {
  RecordBatchBuilder records;
  std::size_t content_bytes = 0;  // that its owner counts for its records
  std::int64_t first_us = 0;      // when its first record came
  std::int64_t last_us = 0;
};

struct SettledBatch {
  std::size_t messages = 0;
  std::size_t content_bytes = 0;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  bool may_be_written = false;  // in spite of the error
  std::string reason = {};
};

class BatchWindow {
 public:
  static constexpr std::size_t kInFlightMax = 5;

  BatchWindow() = default;
  // Goes on with a producer's sequence. With `keeps_epoch`, a batch fails if the broker lacks the one before it.
  BatchWindow(ProducerStamp next, bool keeps_epoch)
      : keeps_epoch_(keeps_epoch), next_(next), needs_epoch_(false) {}

  ProducerStamp next() const { return next_; }
  bool is_empty() const { return batches_.empty(); }
  bool has_in_flight() const { return in_flight_ > 0; }
  bool wants_batch() const { return batches_.size() == in_flight_; }
  bool can_send() const;
  // The last_us of the oldest batch, and of the one that send() would take. Both require that batch.
  std::int64_t oldest_us() const { return batches_.front().packed.last_us; }
  std::int64_t next_us() const { return batches_[in_flight_].packed.last_us; }
  // The producer has no further epoch for this partition.
  bool has_used_up(ProducerId producer) const;

  void add(PackedBatch batch) { batches_.push_back({std::move(batch)}); }
  // Returns the next batch, which is valid until the next answer. `producer` begins the next epoch, and has no id without
  // idempotence. Requires can_send(), and a producer that is not used up.
  OutgoingBatch send(ProducerStamp producer, Codec codec);
  // Takes the answer to the oldest batch in flight; kNetworkException stands for a lost one. None: the batch is sent again.
  std::optional<SettledBatch> answered(kafka::ErrorCode error, const std::string& reason);
  // Removes the oldest batch. Requires that none is in flight.
  SettledBatch give_up(kafka::ErrorCode error, const std::string& reason);

  // Whether the same batch may succeed after a pause.
  static bool passes(kafka::ErrorCode error);

 private:
  struct Batch {
    PackedBatch packed;
    std::optional<ProducerStamp> stamp = {};
    bool was_sent = false;
    bool may_be_written = false;

    bool can_split() const { return packed.records.count() > 1 && !may_be_written; }
  };
  bool is_idempotent() const { return next_.id != kNoProducer; }
  void begin_epoch(ProducerStamp producer);
  void number_from(ProducerStamp next);
  void halve(std::size_t place);
  bool prepare_retry(Batch& batch, kafka::ErrorCode error);
  SettledBatch settle(std::size_t place, kafka::ErrorCode error, const std::string& reason);

  bool keeps_epoch_ = false;
  // The failed batches come first, then those in flight, then the unsent ones.
  std::deque<Batch> batches_;
  std::size_t failed_ = 0;  // Invariant: 0 unless a batch is in flight
  std::size_t in_flight_ = 0;
  ProducerStamp next_;
  bool needs_epoch_ = true;
  // The latest answer was a success. A broker that does not know the producer takes any sequence, also behind a gap.
  bool is_flowing_ = false;
  std::size_t bytes_max_ = SIZE_MAX;  // falls when a broker finds a batch too large
};

}  // namespace kontiki::kafka_client
