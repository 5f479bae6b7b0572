#include "records/json_escapes.h"

#include "records/json_fields.h"

#include <gtest/gtest.h>

namespace kontiki::records {
namespace {

TEST(JsonEscapes, BecomeTheirCharacters) {
  EXPECT_EQ(unescaped(R"(\u0041\u00fc\u6771\uD83D\ude00 \"\/\n)"), "Aü東😀 \"/\n");
  EXPECT_EQ(unescaped(R"(\\u0041)"), R"(\u0041)");
}

TEST(JsonEscapes, ALongTextIsParsedLikeAShortOne) {
  const std::string blanks(5000, ' ');
  ASSERT_TRUE(with_masked_escapes(R"("\"")" + blanks));
  for (const std::string_view one :
       {R"({"value":"{\"data\":\"a\\\"b\\\\\"}"})", R"([["\\","\u0022\n\""],{"a":["\\u0041"]}])",
        R"({"a\"b":"\""})", "[\"\xff\xfe\\\"\"]", R"("\ud83d\"")", R"(["a",\"b"])", R"(["\"", 1 2])",
        R"("\"\x")"}) {
    const std::string text(one);
    const auto wanted = parse_json(text), parsed = parse_json(text + blanks);
    ASSERT_EQ(parsed.has_value(), wanted.has_value()) << text;
    EXPECT_TRUE(wanted ? *parsed == *wanted : parsed.error() == wanted.error()) << text;
  }
}

TEST(JsonEscapes, WrongOnesStay) {
  for (const char* text :
       {R"(a\)", R"(\x)", R"(\u00)", R"(\u00zz)", R"(\u-001)", R"(\ud83d.)", R"(\ude00\ud83d)"})
    EXPECT_EQ(unescaped(text), text);
}

TEST(JsonEscapes, HalfASurrogatePairParsesAsTheReplacementCharacter) {
  EXPECT_EQ(parse_json(R"("\ud83d\ud83d\ude00\ude00 \\ud83d")").value_or(nullptr), "\uFFFD😀\uFFFD \\ud83d");
  EXPECT_FALSE(parse_json(R"("\ud83)"));
}

}  // namespace
}  // namespace kontiki::records
