// Finds the unfinished jobs of a copy at offsets that its source has lost. The source reports such offsets as finished, and
// frees them. A copy that followed it would delete the only record of these jobs.
#pragma once

#include "mirror/tail_check.h"

#include <cstdint>
#include <vector>

namespace kontiki::mirror {

// Runs check_tails(), and then looks for such jobs in the copies that agree. Their finding becomes kDiffers.
Task<> check_tails_and_jobs(Home& home, std::int32_t node, kafka_client::Link& source,
                            std::vector<Tail>& tails);

}  // namespace kontiki::mirror
