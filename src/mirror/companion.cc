#include "mirror/companion.h"

namespace kontiki::mirror {

std::vector<std::unique_ptr<Companion>> make_companions([[maybe_unused]] Work& work) {
  std::vector<std::unique_ptr<Companion>> all;
  return all;
}

}  // namespace kontiki::mirror
