#include "schema/common/fault.h"

#include "base/printable.h"

namespace kontiki::schema {

std::string Fault::text() const {
  return place.line == 0 ? message : fmt::format("line {}, column {}: {}", place.line, place.column, message);
}

std::string cited(std::string_view text) {
  constexpr std::size_t kShown = 200;
  return fmt::format("'{}{}'", printable(short_text(text.substr(0, kShown + 4), kShown)),
                     text.size() > kShown ? "..." : "");
}

std::string_view bare_text(std::string_view text) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  Allowance(kTextBytesMax, "bytes").spend(text.size());
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) throw Fault{"the schema is empty", {1, 1}};
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
    throw Fault{"the text is UTF-16; save it as UTF-8", {1, 1}};
  return text;
}

void Allowance::spend(std::size_t count) {
  spent_ += count;
  if (spent_ > most_) throw Fault{fmt::format("the limit of {} {} is exceeded", most_, unit_), {}, true};
}

}  // namespace kontiki::schema
