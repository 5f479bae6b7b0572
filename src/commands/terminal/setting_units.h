// The values of settings, with units such as 7d and 1GiB. Pure.
#pragma once

#include "base/result.h"

#include <string>

namespace kontiki::commands {

// Converts "7d" and "1GiB" to the numbers that brokers take, if the name ends in ".ms" or ".bytes".
Result<std::string, std::string> without_units(const std::string& setting, const std::string& value);
// The reverse, for display. Empty if the value has no shorter form.
std::string with_units(const std::string& setting, const std::string& value);

}  // namespace kontiki::commands
