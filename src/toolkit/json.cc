#include "toolkit/json.h"

#include "base/utf8.h"
#include "toolkit/terminal_json.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <unistd.h>

namespace kontiki::toolkit {

void print_json(std::FILE* out, const json::value& value) {
  const std::string text = as_utf8(json::serialize(value));
  fmt::print(out, "{}\n", ::isatty(fileno(out)) == 1 ? json_for_terminal(text) : text);
}

void print_rows(std::FILE* out, bool as_json, const json::array& rows, const Table& table,
                std::string_view if_empty) {
  if (as_json) return print_json(out, rows);
  if (rows.empty()) return fmt::print(out, "{}\n", if_empty);
  table.print(out);
}

}  // namespace kontiki::toolkit
