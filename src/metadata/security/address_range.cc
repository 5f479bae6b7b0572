#include "metadata/security/address_range.h"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>

namespace kontiki::metadata {

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  const std::string address(text.substr(0, text.find('/')));
  AddressRange range;
  range.is_v6_ = address.contains(':');
  range.prefix_bits_ = range.address_bits();
  if (address.contains('\0') ||
      ::inet_pton(range.is_v6_ ? AF_INET6 : AF_INET, address.c_str(), range.bytes_.data()) != 1)
    return std::nullopt;
  if (address.size() < text.size()) {
    const std::string_view length = text.substr(address.size() + 1);
    const auto [end, error] = std::from_chars(length.begin(), length.end(), range.prefix_bits_);
    if (error != std::errc() || end != length.end() || range.prefix_bits_ > range.address_bits() ||
        range.cut_to(range.prefix_bits_).bytes_ != range.bytes_)
      return std::nullopt;
  }
  // Brokers know a client at ::ffff:a.b.c.d by its IPv4 address.
  constexpr std::array<unsigned char, 12> kMapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  if (range.is_v6_ && std::equal(kMapped.begin(), kMapped.end(), range.bytes_.begin())) {
    range.bytes_ = {range.bytes_[12], range.bytes_[13], range.bytes_[14], range.bytes_[15]};
    range.is_v6_ = false;
    range.prefix_bits_ -= 8 * kMapped.size();
  }
  return range;
}

AddressRange AddressRange::cut_to(std::size_t prefix_bits) const {
  AddressRange cut = *this;
  cut.prefix_bits_ = prefix_bits;
  for (std::size_t at = prefix_bits / 8; at < bytes_.size(); ++at)
    cut.bytes_[at] &= static_cast<unsigned char>(at == prefix_bits / 8 ? 0xff00u >> (prefix_bits % 8) : 0u);
  return cut;
}

bool AddressRange::contains(const AddressRange& other) const {
  return is_v6_ == other.is_v6_ && prefix_bits_ <= other.prefix_bits_ &&
         other.cut_to(prefix_bits_).bytes_ == bytes_;
}

std::string AddressRange::text() const {
  std::array<char, INET6_ADDRSTRLEN> plain{};
  std::string address = ::inet_ntop(is_v6_ ? AF_INET6 : AF_INET, bytes_.data(), plain.data(), plain.size());
  if (prefix_bits_ < address_bits()) address.append("/").append(std::to_string(prefix_bits_));
  return address;
}

}  // namespace kontiki::metadata
