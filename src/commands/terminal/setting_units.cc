#include "commands/terminal/setting_units.h"

#include "cli/units.h"
#include "metadata/settings/topic_configs.h"

#include <limits>

namespace kontiki::commands {

Result<std::string, std::string> without_units(const std::string& setting, const std::string& value) {
  const bool is_duration = setting.ends_with(".ms");
  const std::string tidy = metadata::tidy_value(nullptr, value);
  // The broker checks every value that is not a number with a unit.
  const bool has_unit = !tidy.empty() && tidy.front() >= '0' && tidy.front() <= '9' && tidy.back() >= 'A';
  if (!has_unit || (!is_duration && !setting.ends_with(".bytes"))) return value;
  const auto number = is_duration ? cli::parse_duration_ms(tidy) : cli::parse_size_bytes(tidy);
  if (!number) return unexpected(setting + " " + number.error());
  return std::to_string(*number);
}

std::string with_units(const std::string& setting, const std::string& value) {
  const auto number = cli::parse_size_bytes(value);
  if (!number || *number < 1000 || *number == std::numeric_limits<std::int64_t>::max()) return "";
  if (setting.ends_with(".ms")) return cli::duration_text(*number);
  return setting.ends_with(".bytes") ? cli::size_text(*number) : "";
}

}  // namespace kontiki::commands
