// Receipt: names one delivery of a message to an HTTP worker. A value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::gateway {

struct Receipt {
  static constexpr std::string_view kMemberPrefix = "http-";

  std::string member;
  std::int32_t partition = -1;
  std::int64_t offset = -1;

  std::string text() const;
  static std::optional<Receipt> parse(std::string_view text);
  friend auto operator<=>(const Receipt&, const Receipt&) = default;
};

}  // namespace kontiki::gateway
