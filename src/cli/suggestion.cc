#include "cli/suggestion.h"

#include "cli/closest_name.h"

namespace kontiki::cli {

std::string did_you_mean(std::string_view typed, const std::vector<std::string>& known) {
  const auto closest = closest_name(typed, known);
  // A word of one or two letters is near to every other one.
  return closest && *closest != typed && typed.size() > 2 ? " (did you mean '" + *closest + "'?)" : "";
}

}  // namespace kontiki::cli
