// Transactions as their participants see them: the events that a coordinator sends, the state that a
// participant keeps of them, and the control batch that ends a transaction in a partition. Values. See
// docs/design/groups.md.
#pragma once

#include "base/bytes_io.h"
#include "base/slice.h"
#include "model/ids.h"
#include "model/record_batch.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace kontiki {

// An event may come late, twice, or from a replaced coordinator. Its number shows whether it is new.
struct TransactionEvent {
  enum class Kind : std::uint8_t { kBegin = 1, kCommit = 2, kAbort = 3 };  // never renumber
  Kind kind = Kind::kBegin;
  ProducerId producer = kNoProducer;
  std::int16_t epoch = 0;    // of the producer; above that of its beginning if the producer was fenced
  std::uint64_t number = 0;  // of the producer's transactions, rising from 1
  std::int32_t coordinator_epoch = 0;

  bool is_begin() const { return kind == Kind::kBegin; }
  friend bool operator==(const TransactionEvent&, const TransactionEvent&) = default;
};
void write_event(ByteWriter& out, const TransactionEvent& event);
bool read_event(ByteReader& in, TransactionEvent& event);  // false on bytes that write_event() does not make

// The control batch with one record (Kafka's EndTxnMarker, and our number behind it).
Slice build_end_marker(const TransactionEvent& event, std::int64_t now_ms);
// None if the batch is no such marker.
std::optional<TransactionEvent> read_end_marker(const RecordBatchView& batch);

// Participation: the newest transaction of each producer in which a raft log takes part. A function of the
// events in its log. Bounded: of those that have ended, the ones that did so first are forgotten.
class Participation {
 public:
  struct Newest {
    std::int16_t epoch = 0;
    std::uint64_t number = 0;
    bool is_open = false;
    std::uint64_t place = 0;  // among those that have ended
    friend bool operator==(const Newest&, const Newest&) = default;
  };
  enum class Verdict : std::uint8_t {
    kNew,
    kKnown,   // it stands in the log already, or is of an earlier transaction
    kNotYet,  // an earlier one is still open
  };
  Verdict judge(const TransactionEvent& event) const;
  // The end of an earlier one that is open where `event` says that it cannot be; none if there is no such
  // thing.
  std::optional<TransactionEvent> left_open_before(const TransactionEvent& event) const;
  // From the log. False, and without effect, unless it is new.
  bool take(const TransactionEvent& event);

  const Newest* find(ProducerId producer) const;
  bool is_open(ProducerId producer, std::int16_t epoch) const;
  const std::map<ProducerId, Newest>& all() const { return newest_; }
  bool is_empty() const { return newest_.empty(); }
  bool is_full() const;  // no more should begin

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const Participation&, const Participation&) = default;

 private:
  std::map<ProducerId, Newest> newest_;
  std::uint64_t next_place_ = 1;
  std::map<std::uint64_t, ProducerId> ended_;  // Derived: those that are not open, by place.
};

}  // namespace kontiki
