#include "toolkit/json.h"

#include "base/utf8.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

namespace kontiki::toolkit {

void print_json(std::FILE* out, const json::value& value) {
  fmt::print(out, "{}\n", as_utf8(json::serialize(value)));
}

void print_rows(std::FILE* out, bool as_json, const json::array& rows, const Table& table,
                std::string_view if_empty) {
  if (as_json) return print_json(out, rows);
  if (rows.empty()) return fmt::print(out, "{}\n", if_empty);
  table.print(out);
}

}  // namespace kontiki::toolkit
