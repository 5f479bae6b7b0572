#include "model/worker_name.h"

#include <algorithm>

namespace kontiki {

bool is_worker_name(std::string_view name) {
  constexpr std::size_t kBytesMax = 40;
  return !name.empty() && name.size() <= kBytesMax && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("._-:@").contains(c);
  });
}

}  // namespace kontiki
