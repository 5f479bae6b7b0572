#include "storage/repair/recover_advice.h"

#include "base/shell_word.h"

#include <fmt/format.h>

namespace kontiki::storage {

std::string recover_command(const std::string& data_dir) {
  return "kontiki recover --data " + shell_word(data_dir);
}

std::string recover_advice(const std::string& data_dir) {
  return fmt::format(
      "If no other broker has a sound copy, stop this broker. `{0}` then shows what is lost, and `{0} --yes` "
      "goes on without it.",
      recover_command(data_dir));
}

}  // namespace kontiki::storage
