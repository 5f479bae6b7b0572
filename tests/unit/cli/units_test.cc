#include "cli/units.h"

#include <gtest/gtest.h>

namespace kontiki::cli {
namespace {

TEST(Units, DurationsBecomeMilliseconds) {
  EXPECT_EQ(parse_duration_ms("7d"), 604'800'000);
  EXPECT_EQ(parse_duration_ms("1h30m"), 5'400'000);
  EXPECT_EQ(parse_duration_ms("1.5 h"), 5'400'000);
  EXPECT_EQ(parse_duration_ms("0.001s"), 1);
  EXPECT_EQ(parse_duration_ms("010"), 10);
  EXPECT_EQ(parse_duration_ms("10", 1000), 10'000);
  EXPECT_EQ(parse_duration_ms("-1", 1000), -1);
}

TEST(Units, SizesBecomeBytes) {
  EXPECT_EQ(parse_size_bytes("1GiB"), 1 << 30);
  EXPECT_EQ(parse_size_bytes("1.5 mi"), 3 << 19);
  EXPECT_EQ(parse_size_bytes("100MB"), 100'000'000);
  EXPECT_EQ(parse_size_bytes("2", 1 << 20), 2 << 20);
}

TEST(Units, AmbiguousAndOversizedValuesAreRefused) {
  for (const char* text :
       {"", "d", "6M", "1.5", "1,5h", "1.h", "1h30", "-1h", "+-1", "1GiB", "999999999999d"})
    EXPECT_FALSE(parse_duration_ms(text)) << text;
  for (const char* text : {"", "7d", "1e9", "9999999TiB", "99999999999999999999"})
    EXPECT_FALSE(parse_size_bytes(text)) << text;
  EXPECT_FALSE(parse_duration_ms("9223372036854775807", 1000));
}

TEST(Units, TextsAreShort) {
  EXPECT_EQ(duration_text(604'800'000), "7d");
  EXPECT_EQ(duration_text(5'400'250), "1h30m250ms");
  EXPECT_EQ(duration_text(0), "0s");
  EXPECT_EQ(size_text(512), "512 B");
  EXPECT_EQ(size_text((1 << 20) - 1), "1.0 MiB");
}

}  // namespace
}  // namespace kontiki::cli
