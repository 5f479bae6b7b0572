// Two CRCs are joined without their bytes.
#include "base/crc32c.h"
#include "base/prng.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki {
namespace {

TEST(Crc32cJoin, GivesTheCrcOfBothPieces) {
  Prng prng(1);
  std::string text((1U << 24) + 300, '\0');
  for (char& letter : text) letter = static_cast<char>(prng.next());
  const Bytes all = as_bytes(text);
  const auto check = [&](std::size_t first_bytes, std::size_t second_bytes) {
    const std::uint32_t first = crc32c(all.first(first_bytes));
    const std::uint32_t second = crc32c(all.subspan(first_bytes, second_bytes));
    ASSERT_EQ(crc32c_join(first, second, second_bytes), crc32c(all.first(first_bytes + second_bytes)))
        << first_bytes << " and " << second_bytes << " bytes";
  };
  for (std::size_t bytes = 0; bytes <= 600; ++bytes) check(bytes % 7, bytes);
  for (int i = 0; i < 200; ++i) check(prng.below(300), prng.below(std::uint64_t{1} << (8 + i % 17)));
  check(299, (1U << 24) + 1);
}

}  // namespace
}  // namespace kontiki
