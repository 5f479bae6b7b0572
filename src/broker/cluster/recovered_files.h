// The files that `kontiki recover` has set aside in DIR/recovered still have the messages of that time. This function
// deletes them when the operator's time for them is over. It runs on shard 0, once a minute.
#pragma once

#include "base/settled_clock.h"
#include "env/disk.h"

#include <cstdint>
#include <string>

namespace kontiki::broker {

// The time of a recovery counts from the first call that sees it. If `keep_ms` is 0, its files stay.
void expire_recovered_files(env::Disk& disk, const std::string& data_dir, std::int64_t keep_ms,
                            std::int64_t steady_ms, WallAhead ahead);

}  // namespace kontiki::broker
