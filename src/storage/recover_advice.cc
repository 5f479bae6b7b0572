#include "storage/recover_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace kontiki::storage {

std::string recover_command(const std::string& data_dir) {
  const bool is_plain = std::ranges::all_of(data_dir, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("/._-").contains(c);
  });
  if (is_plain) return "kontiki recover --data " + data_dir;
  std::string quoted;
  for (const char c : data_dir) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return fmt::format("kontiki recover --data '{}'", quoted);
}

std::string recover_advice(const std::string& data_dir) {
  return fmt::format(
      "If no other broker has a sound copy, stop this broker. `{0}` then shows what is lost, and `{0} --yes` "
      "goes on without it.",
      recover_command(data_dir));
}

}  // namespace kontiki::storage
