#include "partition/forgotten_aborts.h"

#include <cstdint>
#include <limits>
#include <numeric>

namespace kontiki::partition {

// Transactions::forget_below() leaves kNoProducer aborted up to there.
Offset aborts_forgotten_below(const Transactions& transactions) {
  std::int64_t low = 0, high = std::numeric_limits<std::int64_t>::max();
  while (low < high) {
    const std::int64_t middle = std::midpoint(low, high);
    if (transactions.is_aborted(kNoProducer, Offset(middle)))
      low = middle + 1;
    else
      high = middle;
  }
  return Offset(low);
}

}  // namespace kontiki::partition
