// Lines are the same text from every system, unless all bytes are wanted.
#include "commands/terminal/shared.h"
#include "unit/commands/mock_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

using ::testing::ElementsAre;
using Bytes = LineReader::Bytes;

std::vector<std::string> lines_of(std::string_view input, Bytes bytes = Bytes::kText) {
  const CapturedIo captured(input);
  LineReader reader(captured.io.in, bytes);
  std::vector<std::string> lines;
  while (const auto line = reader.next()) lines.emplace_back(*line);
  return lines;
}

TEST(LineReader, LosesWhatWindowsAddsToALine) {
  EXPECT_THAT(lines_of("a\r\nb\n\r\nc\r\r\n"), ElementsAre("a", "b", "", "c\r"));
  EXPECT_THAT(lines_of("a\rb\nc\r"), ElementsAre("a\rb", "c\r")) << "no line end follows";
  EXPECT_THAT(lines_of("\xef\xbb\xbf"
                       "a\n\xef\xbb\xbf"
                       "b\n"),
              ElementsAre("a",
                          "\xef\xbb\xbf"
                          "b"));
  EXPECT_THAT(lines_of("\xef\xbb\xbf"
                       "a"),
              ElementsAre("a"));
  EXPECT_THAT(lines_of("\xef\xbb\xbf"), ElementsAre());
}

TEST(LineReader, KeepsAllBytesWhereTheyAreWanted) {
  EXPECT_THAT(lines_of("\xef\xbb\xbf"
                       "a\r\nb\r\n",
                       Bytes::kAll),
              ElementsAre("\xef\xbb\xbf"
                          "a\r",
                          "b\r"));
}

}  // namespace
}  // namespace kontiki::commands
