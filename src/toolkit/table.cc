#include "toolkit/table.h"

#include "cli/colour.h"
#include "cli/controls.h"
#include "cli/units.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace kontiki::toolkit {

void Table::add(std::vector<std::string> cells) {
  for (std::string& cell : cells) cell = printable(cell);
  rows_.push_back(std::move(cells));
}

void Table::print(std::FILE* out, const std::string& indent) const {
  std::vector<std::size_t> widths;
  for (const auto& row : rows_) {
    widths.resize(std::max(widths.size(), row.size()), 0);
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const auto& row : rows_) {
    std::string line = indent;
    for (std::size_t i = 0; i < row.size(); ++i) line += fmt::format("{:<{}}  ", row[i], widths[i]);
    line.erase(line.find_last_not_of(' ') + 1);
    fmt::print(out, "{}\n", &row == &rows_.front() ? cli::coloured(out, cli::Colour::kBold, line) : line);
  }
}

std::string join(const std::vector<int>& numbers) {
  return numbers.empty() ? "none" : fmt::format("{}", fmt::join(numbers, ","));
}

std::string count_of(std::size_t n, const std::string& noun) {
  return fmt::format("{} {}{}", n, noun, n == 1 ? "" : "s");
}

std::string number_text(std::int64_t number) {
  return number < 0 ? "-" : std::to_string(number);
}

std::string printable(const std::string& text) {
  return cli::without_controls(text);
}

std::string byte_rate_text(double bytes_per_second) {
  return cli::size_text(static_cast<std::int64_t>(std::min(bytes_per_second, 0x1p62))) + "/s";
}

std::string or_dash(const std::string& text) {
  return text.empty() ? "-" : text;
}

}  // namespace kontiki::toolkit
