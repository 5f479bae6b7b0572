// The regular expressions by which a mirror chooses topics. They match whole names. Pure.
#pragma once

#include "broker/admin/admin_error.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

AdminResult<void> check_topic_pattern(const std::string& pattern);
// A warning if the pattern matches none of `names`, with a spelling that would. None for an empty pattern.
std::optional<std::string> unmatched_pattern(std::string_view flag, const std::string& pattern,
                                             const std::vector<std::string>& names);

}  // namespace kontiki::broker
