#include "gateway/calls/json_spans.h"

#include "records/json_fields.h"

#include <algorithm>
#include <utility>

namespace kontiki::gateway {
namespace {

bool is_blank(char c) {
  return c <= ' ' && (c == ' ' || c == '\n' || c == '\r' || c == '\t');
}

std::size_t size_of_first(std::string_view text) {
  const bool is_bare = text.front() != '{' && text.front() != '[' && text.front() != '"';
  return is_bare ? std::min(text.find_first_of(",]} \t\r\n"), text.size())
                 : ValueEnd().find(text).value_or(text.size());
}

// The bytes of a string up to its closing quote, which is not counted; all of `text` if the string goes on. `is_escaped`
// tells whether the next byte follows a backslash, before and after. Most bytes of a body are in strings, so the search
// for quotes is the C library's.
[[gnu::always_inline]] inline std::size_t rest_of_string(std::string_view text, bool& is_escaped) {
  for (std::size_t from = 0; from < text.size();) {
    if (std::exchange(is_escaped, false)) ++from;
    const std::size_t quote = std::min(text.find('"', from), text.size());
    for (std::size_t at = quote; at > from && text[at - 1] == '\\'; --at) is_escaped = !is_escaped;
    if (!is_escaped) return quote;
    from = quote;
  }
  return text.size();
}

[[gnu::always_inline]] inline void skip_blanks(std::string_view& text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
}

// Takes `word`, and the blanks around it, from the start of `text`. Inlined, it compares a few bytes without a call.
[[gnu::always_inline]] inline bool skip_word(std::string_view& text, std::string_view word) {
  skip_blanks(text);
  if (!text.starts_with(word)) return false;
  text.remove_prefix(word.size());
  skip_blanks(text);
  return true;
}

// Takes `"name": "string"` from the start of `text`. The string ends at the first quote.
[[gnu::always_inline]] inline bool take_string_member(std::string_view& text, std::string_view quoted_name,
                                                      std::string_view& string) {
  std::string_view rest = text;
  if (!skip_word(rest, quoted_name) || !skip_word(rest, ":") || !rest.starts_with('"')) return false;
  rest.remove_prefix(1);
  const char* const quote = std::char_traits<char>::find(rest.data(), rest.size(), '"');
  if (quote == nullptr) return false;
  string = {rest.data(), quote};
  text = {quote + 1, rest.data() + rest.size()};
  return true;
}

}  // namespace

std::optional<std::size_t> ValueEnd::find(std::string_view text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (is_in_string_) at += rest_of_string(text.substr(at), is_escaped_);
    if (at == text.size()) break;
    const char c = text[at];
    if (c == '"') {
      is_in_string_ = !is_in_string_;
    } else if (c == '{' || c == '[') {
      ++depth_;
    } else if ((c == '}' || c == ']') && depth_ > 0) {
      --depth_;
    }
    if (depth_ == 0 && !is_in_string_ && !is_blank(c)) return at + 1;
  }
  return std::nullopt;
}

void ValueCount::add(std::string_view text) {
  ValueCount count = *this;  // a copy stays in registers
  count.count_in(text);
  *this = count;
}

[[gnu::always_inline]] inline void ValueCount::count_in(std::string_view text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (is_in_string_) {
      const std::size_t inside = rest_of_string(text.substr(at), is_escaped_);
      at += inside;
      is_in_string_ = at == text.size();
      unfinished_bytes_ += is_in_string_ ? inside : inside + 1;
      continue;
    }
    const char c = text[at];
    if (!is_blank(c) || unfinished_bytes_ > 0) ++unfinished_bytes_;
    if (is_blank(c)) continue;
    const bool opens = c == '{' || c == '[';
    if (c == ',' || (opens && !is_after_comma_)) ++values_;
    is_after_comma_ = c == ',';
    is_in_string_ = c == '"';
    if (opens) ++depth_;
    if ((c == '}' || c == ']') && (depth_ == 0 || --depth_ == 0)) {
      ++wholes_;
      unfinished_bytes_ = 0;
    }
  }
}

std::optional<ArrayItems> ArrayItems::of_first_member(std::string_view object, std::string_view name) {
  const bool is_it = skip_word(object, "{") &&
                     skip_word(object, std::string("\"").append(name).append("\"")) &&
                     skip_word(object, ":") && object.starts_with('[');
  return is_it ? std::optional(ArrayItems(object)) : std::nullopt;
}

std::optional<std::string_view> ArrayItems::next() {
  std::string_view text = rest_;
  skip_blanks(text);
  if (!is_first_ && !skip_word(text, ",")) return std::nullopt;
  const std::size_t size = text.empty() ? 0 : size_of_first(text);
  if (size == 0) return std::nullopt;
  is_first_ = false;
  rest_ = text.substr(size);
  return text.substr(0, size);
}

std::size_t ArrayItems::peek_key_and_value(KeyAndValue& into) const {
  std::string_view text = rest_;
  if ((!is_first_ && !skip_word(text, ",")) || !skip_word(text, "{")) return 0;
  if (!take_string_member(text, R"("key")", into.key.emplace())) into.key.reset();
  if (into.key && !skip_word(text, ",")) return 0;
  if (!take_string_member(text, R"("value")", into.value) || !skip_word(text, "}")) return 0;
  return rest_.size() - text.size();
}

bool ArrayItems::ends_object() const {
  std::string_view text = rest_;
  return skip_word(text, "]") && skip_word(text, "}") && text.empty();
}

// Of an object, this gives names and values in turn.
std::vector<std::string_view> items_of(std::string_view array) {
  std::vector<std::string_view> items;
  array.remove_prefix(array.find_first_of("[{") + 1);
  while (true) {
    array.remove_prefix(array.find_first_not_of(" \t\r\n,:"));
    if (array.front() == ']' || array.front() == '}') return items;
    items.push_back(array.substr(0, size_of_first(array)));
    array.remove_prefix(items.back().size());
  }
}

std::string_view member_of(std::string_view object, std::string_view name) {
  const auto items = items_of(object);
  std::string_view found;
  for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
    const std::string_view written = items[i].substr(1, items[i].size() - 2);
    if (written.contains('\\') ? records::parse_json(items[i])->get_string() == name : written == name)
      found = items[i + 1];
  }
  return found;
}

std::string without_blanks(std::string_view value) {
  std::string compact;
  while (!value.empty()) {
    const std::size_t size = value.front() == '"' ? size_of_first(value) : 1;
    if (!is_blank(value.front())) compact += value.substr(0, size);
    value.remove_prefix(size);
  }
  return compact;
}

}  // namespace kontiki::gateway
