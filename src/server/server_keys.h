// The table of the settings of `kontiki server`. Constant.
#pragma once

#include "server/server_key.h"

#include <span>
#include <string_view>
#include <vector>

namespace kontiki::server {

struct KeySection {
  std::string_view title;
  std::vector<ServerKey> keys;
};
std::span<const KeySection> key_sections();

}  // namespace kontiki::server
