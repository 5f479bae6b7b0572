// confirm_leads: Replica::confirm_lead() for many partitions, on any shards.
#pragma once

#include "model/ids.h"

#include <functional>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// `done` runs once on `home`, perhaps before this returns. It gets one result for each of `partitions`.
using LeadsConfirmed = std::move_only_function<void(const std::vector<bool>&)>;
void confirm_leads(ShardContext& home, const std::vector<LogId>& partitions, LeadsConfirmed done);

}  // namespace kontiki::broker
