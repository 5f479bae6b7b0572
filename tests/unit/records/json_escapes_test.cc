#include "records/json_escapes.h"

#include "records/json_fields.h"

#include <gtest/gtest.h>

namespace kontiki::records {
namespace {

TEST(JsonEscapes, BecomeTheirCharacters) {
  EXPECT_EQ(unescaped(R"(\u0041\u00fc\u6771\uD83D\ude00 \"\/\n)"), "Aü東😀 \"/\n");
  EXPECT_EQ(unescaped(R"(\\u0041)"), R"(\u0041)");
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
