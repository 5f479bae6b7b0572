#include "model/record_headers.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki {
namespace {

TEST(RecordRoom, RecordsThatShareItMakeTheSameBatch) {
  std::vector<NewRecord> alone;
  std::vector<NewRecord> sharing;
  {
    RecordRoom room;
    for (std::size_t i = 0; i < 3000; ++i) {
      const std::string value(i % 500 == 499 ? 100'000 : i % 700, static_cast<char>(i));
      const auto key = i % 3 == 0 ? std::nullopt : std::optional(as_bytes(value).first(value.size() / 9));
      alone.emplace_back(1, key, as_bytes(value));
      sharing.emplace_back(1, key, as_bytes(value), &room);
    }
  }
  EXPECT_TRUE(batch_from(sharing) == batch_from(alone));
}

}  // namespace
}  // namespace kontiki
