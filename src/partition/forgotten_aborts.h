// A partition forgets aborted transactions whose records its own log has lost. Other replicas may still have those records.
#pragma once

#include "model/ids.h"
#include "partition/transactions.h"

namespace kontiki::partition {

// Below this offset, is_aborted() may be false for an aborted record. 0: nothing is forgotten.
Offset aborts_forgotten_below(const Transactions& transactions);

}  // namespace kontiki::partition
