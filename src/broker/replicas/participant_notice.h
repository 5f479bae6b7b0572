// ParticipantNotice: tells the raft logs that take part in a transaction that it has begun or ended, again
// and again until it stands in the log of each (cluster/participants.h).
#pragma once

#include "model/ids.h"
#include "model/transaction.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>

namespace kontiki::broker {

struct ParticipantNotice {
  TransactionEvent event;
  std::set<LogId> participants;     // that have yet to learn of it; those of deleted topics do not count
  std::int64_t until_us = 0;        // monotonic
  std::function<bool()> is_wanted;  // false: it ends, and `done` is not called
  std::move_only_function<void(bool all)> done;

  std::size_t open = 0;            // brokers that have not answered in this round
  std::int64_t pause_us = 20'000;  // after it; each is longer
};

// Whether one of these logs has an event of the producer's transaction with this number.
struct ParticipantQuestion {
  ProducerId producer = kNoProducer;
  std::uint64_t number = 0;
  std::set<LogId> participants;
};

}  // namespace kontiki::broker
