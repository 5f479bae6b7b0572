// The bytes of a body with a length pass the parser without a copy.
#include "http/parser.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::http {
namespace {

void begin(Parser& parser, const std::string& framing, const std::string& first_bytes = "") {
  parser.feed(as_bytes("POST /one HTTP/1.1\r\nHost: a\r\n" + framing + "\r\n\r\n" + first_bytes));
  ASSERT_TRUE(parser.next().value_or(std::nullopt));
}

std::string passed(Parser& parser, const std::string& bytes) {
  const auto body = parser.pass_body(Slice::copy_of(bytes));
  return std::string(body ? body->text() : "none");
}

TEST(PassedBody, TheNextRequestBeginsBehindIt) {
  Parser parser;
  begin(parser, "Content-Length: 5");
  EXPECT_EQ(passed(parser, "abc"), "abc");
  EXPECT_TRUE(parser.is_inside_body());
  EXPECT_EQ(passed(parser, "deGET /two HTTP/1.1\r\nHost: a\r\n\r\n"), "de");
  EXPECT_EQ(passed(parser, "x"), "none");
  EXPECT_EQ(parser.next().value_or(std::nullopt).value_or(Request()).path, "/two");
}

TEST(PassedBody, EarlierBytesAreNotOvertaken) {
  Parser parser;
  begin(parser, "Content-Length: 5", "ab");
  EXPECT_EQ(passed(parser, "cde"), "none");
  std::string taken;
  ASSERT_TRUE(parser.take_body(taken));
  EXPECT_EQ(taken + passed(parser, "cde"), "abcde");
}

TEST(PassedBody, ChunksAreParsed) {
  Parser parser;
  begin(parser, "Transfer-Encoding: chunked");
  EXPECT_EQ(passed(parser, "1\r\na\r\n"), "none");
}

}  // namespace
}  // namespace kontiki::http
