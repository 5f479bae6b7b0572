// Finds the name in a job's value, {"name": ..., "data": ...}, without parsing the data. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <string_view>

namespace kontiki {

// The text behind these tokens and their blanks. Empty if it begins otherwise.
inline std::string_view behind_json_tokens(std::string_view text,
                                           std::initializer_list<std::string_view> tokens) {
  const auto skip_blanks = [&text] {
    while (!text.empty() && (text[0] == ' ' || text[0] == '\t' || text[0] == '\r' || text[0] == '\n'))
      text.remove_prefix(1);
  };
  for (const std::string_view token : tokens) {
    skip_blanks();
    if (!text.starts_with(token)) return {};
    text.remove_prefix(token.size());
  }
  skip_blanks();
  return text;
}

inline std::string_view behind_first_field(std::string_view value, const char* quoted_field) {
  return behind_json_tokens(value, {"{", quoted_field, ":"});
}

// Encoders that sort the fields, such as Go's, write the name last.
inline bool begins_with_data(std::string_view value) {
  return !behind_first_field(value, "\"data\"").empty();
}

// The JSON string at the start of the text, with its quotes and escapes. Empty if there is none.
inline std::string_view leading_json_string(std::string_view text) {
  if (!text.starts_with('"')) return {};
  std::size_t end = 1;
  while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2u : 1u;
  return end < text.size() ? text.substr(0, end + 1) : std::string_view();
}

// The name as a JSON string, if it lies within the first or the last `bytes_max` of the value. Otherwise empty.
// A name before another field than "data" does not count, since it may be the name of a person.
inline std::string_view quoted_job_name(std::string_view value, std::size_t bytes_max) {
  constexpr const char* kField = "\"name\"";
  const std::string_view head = value.substr(0, bytes_max);
  if (const std::string_view rest = behind_first_field(head, kField); !rest.empty()) {
    const std::string_view first = leading_json_string(rest);
    const std::string_view next = behind_json_tokens(rest.substr(first.size()), {});
    const bool is_job = next.starts_with('}') || !behind_json_tokens(next, {",", "\"data\""}).empty();
    return is_job ? first : std::string_view();
  }
  if (!begins_with_data(head)) return {};
  std::string_view tail = value.substr(value.size() - head.size());
  tail = behind_json_tokens(tail.substr(std::min(tail.rfind(kField), tail.size())), {kField, ":"});
  const std::string_view name = leading_json_string(tail);
  tail = behind_json_tokens(tail.substr(name.size()), {});
  return tail.starts_with('}') && behind_json_tokens(tail, {"}"}).empty() ? name : std::string_view();
}

}  // namespace kontiki
