// AddressRange: IP addresses with a common prefix, such as 10.1.0.0/16 or 2001:db8::/32. A value.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::metadata {

class AddressRange {
 public:
  // An address without a prefix length is a range of one. None for other text, and if a bit behind the prefix is set.
  static std::optional<AddressRange> parse(std::string_view text);

  // IPv4 and IPv6 have no address in common.
  bool contains(const AddressRange& other) const;
  // As brokers spell it; one address has no prefix length.
  std::string text() const;

 private:
  std::size_t address_bits() const { return is_v6_ ? 128 : 32; }
  AddressRange cut_to(std::size_t prefix_bits) const;

  std::array<unsigned char, 16> bytes_{};
  bool is_v6_ = false;
  std::size_t prefix_bits_ = 0;
};

}  // namespace kontiki::metadata
