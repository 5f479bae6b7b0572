// The reading of a page of unfinished jobs, which a restore and a mirror share.
#pragma once

#include "kafka/messages/set_unfinished.h"
#include "share/change.h"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace kontiki::broker {

// For JobAdmin::set_jobs(). None if the runs do not rise within the page. A wait is cut to what the
// feature level can store.
std::optional<std::vector<share::Part>> parts_of_page(const kafka::SetUnfinishedRequest& page,
                                                      std::int64_t now_ms, std::uint32_t level);
// Requires a page that has parts.
std::map<Offset, share::Rank> ranks_of_page(const kafka::SetUnfinishedRequest& page);

}  // namespace kontiki::broker
