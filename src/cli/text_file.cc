#include "cli/text_file.h"

#include <boost/endian/arithmetic.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <fmt/format.h>

#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <system_error>

namespace kontiki::cli {
namespace {

// `Unit` has the byte order of the text, and needs no alignment. iconv would need modules that the image lacks.
template <class Unit>
std::optional<std::string> from_utf16(std::string_view bytes) try {
  if (bytes.size() % sizeof(Unit) != 0) return std::nullopt;
  const std::span units(reinterpret_cast<const Unit*>(bytes.data()), bytes.size() / sizeof(Unit));
  return boost::locale::conv::utf_to_utf<char>(units.data(), std::to_address(units.end()),
                                               boost::locale::conv::stop);
} catch (const boost::locale::conv::conversion_error&) {
  return std::nullopt;
}

std::string with_plain_line_ends(const std::string& text) {
  const bool is_old_mac = text.find('\n') == text.npos;
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_end = text[i] == '\r' && (is_old_mac || (i + 1 < text.size() && text[i + 1] == '\n'));
    if (!is_end)
      plain += text[i];
    else if (is_old_mac)
      plain += '\n';
  }
  return plain;
}

}  // namespace

Result<std::string, std::string> read_text(const std::string& path, std::string_view what) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored))
    return unexpected(fmt::format("is a folder, not {}", what));
  std::ifstream file(path, std::ios::binary);
  if (!file)
    return unexpected(fmt::format("cannot read {}; does the file exist, and may this user read it?", what));
  std::optional<std::string> text(std::in_place, std::istreambuf_iterator<char>(file),
                                  std::istreambuf_iterator<char>());
  if (text->starts_with("\xff\xfe"))
    text = from_utf16<boost::endian::little_uint16_t>(*text);
  else if (text->starts_with("\xfe\xff"))
    text = from_utf16<boost::endian::big_uint16_t>(*text);
  if (!text) return unexpected(fmt::format("is damaged or incomplete UTF-16; save {} again as UTF-8", what));
  if (text->starts_with("\xef\xbb\xbf")) text->erase(0, 3);
  return with_plain_line_ends(*text);
}

Result<std::string, std::string> path_of(const std::string& text) {
  std::error_code ignored;
  if (!text.starts_with('~') || std::filesystem::exists(text, ignored)) return text;
  const char* home = std::getenv("HOME");
  const bool is_own = text == "~" || text.starts_with("~/");
  if (!is_own || home == nullptr || *home == '\0')
    return unexpected(fmt::format("must be a whole path: here nothing replaces the '~' of '{}'", text));
  return home + text.substr(1);
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

}  // namespace kontiki::cli
