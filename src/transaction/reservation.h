// A commit may reserve the producer's next transaction: the log then has that one as open, with the same
// participants, and its beginning needs no command. The leader that wrote a reservation knows whether the
// producer has used it. A later leader asks the participants. See docs/design/groups.md.
#pragma once

#include "transaction/types.h"

#include <cstdint>

namespace kontiki::transaction {

// Only a commit of version 2 reserves, and only if an abort of the reservation would leave a usable epoch.
bool can_reserve_after(const Transaction& decided);
// The state for the log in place of `decided`.
Transaction reservation_after(const Transaction& decided, std::int64_t wall_ms);
bool is_reservation(const Transaction& transaction);
// The state of a producer that has not used the reservation. `is_ending`: a participant may lack the commit before.
Transaction without_reservation(const Transaction& reserved, bool is_ending);
// Whether a leader that knows only `logged` would end `open` in all its participants.
bool covers(const Transaction& logged, const Transaction& open);

// The abort of a reservation keeps the epoch of the commit as the last one, since the producer may lack the answer
// to that commit. The producer may then have either of two epochs.
bool is_last_epoch(const Transaction& known, ProducerId producer, std::int16_t epoch);
// Whether the transaction of that last epoch is the commit that made a reservation.
bool has_reserved(const Transaction& known, std::int16_t epoch);

}  // namespace kontiki::transaction
