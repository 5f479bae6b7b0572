// The step of take_in() that chooses the records that the log stores. Pure.
#pragma once

#include "broker/intake/checks.h"

#include <optional>

namespace kontiki::broker::intake {

// The uncompressed batch without its repeats and tokens, in which each job with a relative delay has the broker's time.
// None if the batch is stored as it came. Either way, `admission` describes the stored batch afterwards.
std::optional<Slice> rewrite(const OpenBatch& batch, const Facts& facts, partition::Admission& admission);

}  // namespace kontiki::broker::intake
