// The sentences that say what lost offsets mean for their partition. The advice of a finding begins with one.
#pragma once

#include <string_view>

namespace kontiki::multiraft {

inline constexpr std::string_view kLossSparesTheRest =
    "Readers get an error there. The other messages are served.";
inline constexpr std::string_view kLossWithoutLeader = "The partition serves nothing while it has no leader.";
inline constexpr std::string_view kLossStopsPartition =
    "The partition stops there, because its state depends on the lost data.";

}  // namespace kontiki::multiraft
