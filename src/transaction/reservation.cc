#include "transaction/reservation.h"

#include <algorithm>

namespace kontiki::transaction {
namespace {

bool is_aborted_reservation(const Transaction& known) {
  return known.last_producer == known.producer && known.last_epoch + 2 == known.epoch;
}

}  // namespace

bool can_reserve_after(const Transaction& decided) {
  return decided.state == State::kPrepareCommit && decided.epoch + 1 < kEpochMax && !decided.earlier;
}

Transaction reservation_after(const Transaction& decided, std::int64_t wall_ms) {
  Transaction next = decided;
  next.earlier = ending_of(decided);
  next.state = State::kOngoing;
  ++next.number;
  next.begin_ms = wall_ms;
  return next;
}

bool is_reservation(const Transaction& transaction) {
  return transaction.state == State::kOngoing && transaction.earlier;
}

Transaction without_reservation(const Transaction& reserved, bool is_ending) {
  Transaction before = reserved;
  before.earlier.reset();
  before.state = is_ending ? State::kPrepareCommit : State::kCompleteCommit;
  --before.number;
  if (!is_ending) before.participants.clear();
  return before;
}

bool covers(const Transaction& logged, const Transaction& open) {
  return is_reservation(logged) && open.is_version2 &&
         std::ranges::includes(logged.participants, open.participants);
}

bool is_last_epoch(const Transaction& known, ProducerId producer, std::int16_t epoch) {
  if (producer == kNoProducer || producer != known.last_producer) return false;
  return epoch == known.last_epoch || (is_aborted_reservation(known) && epoch == known.last_epoch + 1);
}

bool has_reserved(const Transaction& known, std::int16_t epoch) {
  return epoch == known.last_epoch && (is_reservation(known) || is_aborted_reservation(known));
}

}  // namespace kontiki::transaction
