#include "cli/closest_name.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace kontiki::cli {
namespace {

std::size_t levenshtein(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char c : a) {
    std::size_t diagonal = row[0]++;
    for (std::size_t j = 1; j < row.size(); ++j)
      diagonal =
          std::exchange(row[j], std::min({row[j] + 1, row[j - 1] + 1, diagonal + (c == b[j - 1] ? 0u : 1u)}));
  }
  return row.back();
}

}  // namespace

std::optional<std::string> closest_name(std::string_view typed, std::span<const std::string> names) {
  std::optional<std::string> closest;
  std::size_t too_far = std::max<std::size_t>(typed.size() / 5, 2) + 1;
  for (const std::string& name : names)
    if (const std::size_t distance = levenshtein(typed, name); distance < too_far) {
      too_far = distance;
      closest = name;
    }
  return closest;
}

}  // namespace kontiki::cli
