#include "schema/common/json_tree.h"

#include "base/utf8.h"

#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <numeric>

namespace kontiki::schema {
namespace {

// Columns count characters.
void advance_place(Place& place, std::string_view over) {
  for (const char c : over) {
    if (c == '\n')
      place = {place.line + 1, 1};
    else if ((c & 0xC0) != 0x80)
      ++place.column;
  }
}

// Reads text that check_json() has passed.
class TreeReader {
 public:
  TreeReader(std::string_view text, Allowance& values) : rest_(text), values_(values) {}

  Json read() {
    values_.spend();
    Json value;
    const char first = peek();
    value.place = place_;
    if (first == '"') {
      value.kind = Json::Kind::kString;
      value.text = read_string();
    } else if (first == '[' || first == '{') {
      value.kind = first == '[' ? Json::Kind::kArray : Json::Kind::kObject;
      read_items(value);
    } else {
      value.kind = first == 'n'                   ? Json::Kind::kNull
                   : first == 't' || first == 'f' ? Json::Kind::kBool
                                                  : Json::Kind::kNumber;
      value.text = take(rest_.find_first_of(" \t\r\n,]}/"));
    }
    return value;
  }

 private:
  std::string_view take(std::size_t bytes) {
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    advance_place(place_, taken);
    return taken;
  }

  char peek() {
    for (;;) {
      take(rest_.find_first_not_of(" \t\r\n,:"));
      if (rest_.empty()) throw Fault{"the JSON ends too early", place_};
      if (rest_.front() != '/') return rest_.front();
      take(rest_.starts_with("//") ? rest_.find('\n') : rest_.find("*/", 2) + 2);
    }
  }

  std::string read_string() {
    std::size_t end = 1;
    while (rest_.at(end) != '"') end += rest_[end] == '\\' ? 2 : 1;
    const std::string_view whole = take(end + 1);
    if (!whole.contains('\\')) return std::string(whole.substr(1, end - 1));
    const boost::json::value parsed = boost::json::parse(whole);
    return {parsed.as_string().data(), parsed.as_string().size()};
  }

  void read_items(Json& value) {
    take(1);
    while (peek() != (value.is_array() ? ']' : '}')) {
      std::string key = value.is_object() ? read_string() : "";
      value.items.push_back(read());
      value.items.back().key = std::move(key);
    }
    take(1);
    if (value.is_array()) return;
    const auto key_of = [&](std::uint32_t i) { return std::string_view(value.items[i].key); };
    value.by_key.resize(value.items.size());
    std::iota(value.by_key.begin(), value.by_key.end(), 0u);
    std::ranges::sort(value.by_key, {}, key_of);
    if (const auto twin = std::ranges::adjacent_find(value.by_key, {}, key_of); twin != value.by_key.end())
      value.items[std::max(twin[0], twin[1])].reject(
          fmt::format("the key {} occurs twice; remove one", cited(key_of(*twin))));
  }

  std::string_view rest_;
  Allowance& values_;
  Place place_{1, 1};
};

void append_compact(std::string& out, const Json& value, bool sorts_keys) {
  if (!value.is_array() && !value.is_object()) {
    out += value.is_string() ? json_string(value.text) : value.text;
    return;
  }
  out += value.is_array() ? '[' : '{';
  for (std::size_t i = 0; i < value.items.size(); ++i) {
    const Json& item = value.items[sorts_keys && value.is_object() ? value.by_key[i] : i];
    if (i > 0) out += ',';
    if (value.is_object()) out += json_string(item.key) + ':';
    append_compact(out, item, sorts_keys);
  }
  out += value.is_array() ? ']' : '}';
}

}  // namespace

std::optional<std::int64_t> Json::integer() const {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (!is_number() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

long double Json::number() const {
  return std::strtold(text.c_str(), nullptr);
}

const Json* Json::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(
      by_key, name, {}, [this](std::uint32_t i) { return std::string_view(items[i].key); });
  return found != by_key.end() && items[*found].key == name ? &items[*found] : nullptr;
}

const std::vector<Json>& Json::items_of(std::string_view name) const {
  static const std::vector<Json> kNone;
  const Json* member = find(name);
  return member != nullptr ? member->items : kNone;
}

void check_json(std::string_view text, bool allows_comments) {
  boost::json::parse_options options;
  options.max_depth = kDepthMax;
  options.allow_comments = allows_comments;
  boost::json::parser parser({}, options);
  boost::json::error_code error;
  const std::size_t read = parser.write(text.data(), text.size(), error);
  if (!error) return;
  Place place{1, 1};
  advance_place(place, text.substr(0, read));
  if (error == boost::json::error::too_deep)
    throw Fault{fmt::format("the JSON is nested deeper than {} levels", kDepthMax), place};
  throw Fault{
      fmt::format("this is not valid JSON ({})", is_utf8(text) ? error.message() : "the text must be UTF-8"),
      place};
}

Json read_json(std::string_view text, Allowance& values) {
  text = bare_text(text);
  check_json(text, true);
  return TreeReader(text, values).read();
}

std::string json_string(std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\n\r\t\b\f";
  std::string out = "\"";
  for (const char c : text) {
    if (static_cast<unsigned char>(c) >= 0x20 && c != '"' && c != '\\')
      out += c;
    else if (kEscaped.contains(c))
      out.append({'\\', "\"\\nrtbf"[kEscaped.find(c)]});
    else
      out += fmt::format("\\u{:04X}", static_cast<int>(c));
  }
  out += '"';
  return out;
}

std::string compact(const Json& value, bool sorts_keys) {
  std::string out;
  append_compact(out, value, sorts_keys);
  return out;
}

}  // namespace kontiki::schema
