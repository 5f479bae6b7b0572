// Short ways to parse, compare and decode in the tests of schemas.
#pragma once

#include "schema/schema.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <stdexcept>

namespace kontiki::schema {

using Row = std::array<std::string_view, 3>;
using testing::HasSubstr;

// The tests write ' for ".
inline std::string requoted(std::string_view text) {
  std::string out(text);
  std::ranges::replace(out, '\'', '"');
  return out;
}

inline std::string times(int count, std::string_view pattern) {
  std::string out;
  for (int i = 0; i < count; ++i) out += fmt::format(fmt::runtime(pattern), i, i + 1);
  return out;
}

struct Cases {
  Format format;

  // Also checks that each printed form is the same schema.
  Parsed must(std::string_view text, std::vector<Referenced> references = {}) const {
    for (Referenced& one : references) one.text = requoted(one.text);
    const auto read = [&](const std::string& from) {
      const auto parsed = parse({format, from, references}, Age::kNew);
      if (!parsed) throw std::runtime_error(parsed.error().message + " in " + from);
      return *parsed;
    };
    Parsed first = read(requoted(text));
    EXPECT_EQ(read(first->serialized())->lookup_key(), first->lookup_key());
    EXPECT_EQ(read(first->normalized())->lookup_key(), first->lookup_key());
    return first;
  }

  std::string refusal(std::string_view text, Age age = Age::kNew) const {
    const auto parsed = parse({format, requoted(text), {}}, age);
    return parsed ? "accepted" : parsed.error().message;
  }

  static std::string verdict(const Parsed& old_one, const Parsed& new_one, Policy policy = Policy::kStrict) {
    const auto lines = incompatibilities(*new_one, *old_one, Direction::kBackward, policy);
    return lines.empty() ? "compatible" : lines.front();
  }

  // Each row has the old text, the new text, and a part of the verdict. `frame` goes around the texts.
  void expect_verdicts(std::string_view frame, std::initializer_list<Row> rows) const {
    for (const Row& row : rows)
      EXPECT_THAT(verdict(must(fmt::format(fmt::runtime(frame), row[0])),
                          must(fmt::format(fmt::runtime(frame), row[1]))),
                  HasSubstr(row[2]))
          << row[0] << " to " << row[1];
  }

  // Each row has a text, and a part of its error.
  void expect_refusals(std::initializer_list<Row> rows) const {
    for (const Row& row : rows) EXPECT_THAT(refusal(row[0]), HasSubstr(row[1])) << row[0].substr(0, 200);
  }

  static std::string decoded(const Parsed& schema, std::string_view hex) {
    std::string data;
    for (std::size_t i = 0; i < hex.size(); ++i)
      if (hex[i] != ' ') data += static_cast<char>(std::stoi(std::string(hex.substr(i++, 2)), nullptr, 16));
    const auto text = schema->decode(data);
    return text ? *text : text.error();
  }
};

}  // namespace kontiki::schema
