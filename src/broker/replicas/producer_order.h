// ProducerOrder: keeps the later batches of a producer waiting while an earlier one has to be sent again.
// Owned by a PartitionHost, which passes in its partition and the monotonic time.
//
// A producer sends several batches before it gets the first answer:
//   1. batch 0 arrives and is refused, because this broker is not the leader;
//   2. this broker is elected;
//   3. batch 1 arrives.
// The partition would take batch 1, because a new producer may begin with any sequence. The retry of batch 0 would
// then be out of order, which ends the producer. To call batch 1 out of order is right, but costly: librdkafka
// begins a new epoch in all partitions and sends unacknowledged batches again in it (its issue 4953), or ends the
// producer. So batch 1 is held for a moment, and then refused like batch 0, until batch 0 has come again. The
// same holds for a batch that was lost with the leadership, and for one that found no room in time.
#pragma once

#include "base/lazy.h"
#include "partition/partition.h"

#include <cstdint>
#include <map>

namespace kontiki::broker {

// Names one batch of one producer.
struct BatchSequence {
  ProducerId producer = kNoProducer;
  std::int16_t epoch = 0;
  std::int32_t sequence = 0;
};
BatchSequence sequence_of(const Slice& batch);

class ProducerOrder {
 public:
  // A batch that may have overtaken another one is held for so long.
  static constexpr std::int64_t kHeldUs = 250'000;
  struct Now {
    const partition::Partition& partition;
    std::int64_t us;
  };

  // The batch was refused with an error that the producer retries.
  void note_refused(const BatchSequence& batch, Now now) { remember(batch, now); }
  // The batch was called out of order. The batches behind it need not wait any more.
  void note_judged(const BatchSequence& batch, Now now);
  bool is_empty() const { return refused_->empty(); }
  bool must_wait(const BatchSequence& batch, bool lacks_earlier, Now now);
  void role_changed(bool leads, std::int64_t now_us);
  void expire(Now now);

 private:
  // The earliest refused batch of a producer.
  struct Refused {
    std::int16_t epoch = 0;
    std::int32_t sequence = 0;
    std::int64_t until_us = 0;         // then its retry is given up
    std::int64_t until_judged_us = 0;  // it waits until then for a missing earlier batch; 0: none was missing
    bool is_judged = false;
  };
  static constexpr std::size_t kRefusedMax = 4096;  // producers, of some 100 bytes each

  // Returns the entry of the batch's producer; null if it gets none.
  Refused* remember(const BatchSequence& batch, Now now);
  static bool is_over(ProducerId producer, const Refused& refused, Now now);

  Lazy<std::map<ProducerId, Refused>> refused_;
  std::int64_t led_since_us_ = 0;
};

}  // namespace kontiki::broker
