#include "metadata/levels.h"

#include <fmt/format.h>

namespace kontiki::metadata {

std::string describe_holders(std::span<const LevelHolder> holders) {
  std::string text;
  for (const auto& [broker, offered] : holders) {
    if (!text.empty()) text += ", ";
    text += offered ? fmt::format("broker {} offers only level {}", broker.value, *offered)
                    : fmt::format("broker {} does not answer", broker.value);
  }
  return text;
}

}  // namespace kontiki::metadata
