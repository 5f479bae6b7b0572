#include "gateway/messages/receipt.h"

#include <fmt/format.h>

#include <charconv>

namespace kontiki::gateway {

std::string Receipt::text() const {
  return fmt::format("{}.{}.{}", member, partition, offset);
}

std::optional<Receipt> Receipt::parse(std::string_view text) {
  const std::size_t dot = text.find('.');
  if (dot == text.npos || !text.starts_with(kMemberPrefix)) return std::nullopt;
  Receipt receipt{std::string(text.substr(0, dot))};
  const char* end = text.data() + text.size();
  const char* at = std::from_chars(text.data() + dot + 1, end, receipt.partition).ptr;
  if (at < end) std::from_chars(at + 1, end, receipt.offset);
  return receipt.offset >= 0 && receipt.text() == text ? std::optional(receipt) : std::nullopt;
}

}  // namespace kontiki::gateway
