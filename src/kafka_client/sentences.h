// The parts from which warnings are joined. Pure.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>

namespace kontiki::kafka_client {

inline void append_sentence(std::string& text, const std::string& sentence) {
  if (!text.empty() && !sentence.empty()) text += ' ';
  text += sentence;
}

// Up to ten of the names, and the number of the others.
inline std::string some_names(std::span<const std::string> names) {
  constexpr std::size_t kShownMax = 10;
  const std::size_t shown = std::min(names.size(), kShownMax);
  const std::string rest = shown < names.size() ? fmt::format(" and {} more", names.size() - shown) : "";
  return fmt::format("{}{}", fmt::join(names.first(shown), ", "), rest);
}

}  // namespace kontiki::kafka_client
