// edit_distance: how many characters must be inserted, removed or replaced to turn one text into another.
#pragma once

#include <cstddef>
#include <string_view>

namespace kontiki {

// Levenshtein's distance. The time grows with the product of the lengths.
std::size_t edit_distance(std::string_view a, std::string_view b);

}  // namespace kontiki
