#include "cli/closest_name.h"

#include "base/edit_distance.h"

#include <algorithm>

namespace kontiki::cli {

std::optional<std::string> closest_name(std::string_view typed, std::span<const std::string> names) {
  std::optional<std::string> closest;
  std::size_t too_far = std::max<std::size_t>(typed.size() / 5, 2) + 1;
  for (const std::string& name : names)
    if (const std::size_t distance = edit_distance(typed, name); distance < too_far) {
      too_far = distance;
      closest = name;
    }
  return closest;
}

}  // namespace kontiki::cli
