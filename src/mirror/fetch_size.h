// FetchSize: the bytes that a link carries in about two seconds. The copy gets nothing of an answer until all of it has come,
// so a slow link needs small answers. A long link needs large ones, since it rests for a round trip after each. A value.
#pragma once

#include "base/check.h"

#include <algorithm>
#include <cstdint>

namespace kontiki::mirror {

class FetchSize {
 public:
  static constexpr std::int64_t kBytesMin = 16 << 10;
  static constexpr std::int64_t kBytesMax = 16 << 20;

  std::int64_t bytes() const { return bytes_; }

  // A quick answer never lowers the size, because the source may have had no more.
  void note_answer(std::int64_t answer_bytes, std::int64_t took_us) {
    CHECK(answer_bytes >= 0 && answer_bytes <= INT32_MAX);
    const std::int64_t fitting = answer_bytes * kWantedUs / std::max(took_us, kWantedUs / kGrowthMax);
    bytes_ = std::clamp(fitting, took_us > kWantedUs ? kBytesMin : bytes_, kBytesMax);
  }

 private:
  static constexpr std::int64_t kWantedUs = 2'000'000;
  static constexpr std::int64_t kGrowthMax = 16;

  std::int64_t bytes_ = 1 << 20;
};

}  // namespace kontiki::mirror
