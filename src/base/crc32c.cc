#include "base/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <array>

namespace kontiki {
namespace {

// A CRC is a polynomial over GF(2), whose highest bit stands for x^0.
constexpr std::uint32_t kPolynomial = 0x82f63b78;
constexpr std::uint32_t kOne = 1u << 31;

constexpr std::uint32_t multiply(std::uint32_t a, std::uint32_t b) {
  std::uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    product ^= (a >> 31) * b;
    b = (b >> 1) ^ ((b & 1) * kPolynomial);
  }
  return product;
}

// [place][digit] is x^(8 * digit * 256^place). This factor moves a CRC past digit * 256^place bytes.
constexpr auto kPowers = [] {
  std::array<std::array<std::uint32_t, 256>, sizeof(std::size_t)> powers{};
  std::uint32_t step = kOne >> 8;
  for (auto& place : powers) {
    std::uint32_t power = kOne;
    for (std::uint32_t& digit : place) {
      digit = power;
      power = multiply(power, step);
    }
    step = power;
  }
  return powers;
}();

}  // namespace

std::uint32_t crc32c(Bytes bytes, std::uint32_t previous) {
  if (bytes.empty()) return previous;
  // ISA-L takes int lengths and a non-const pointer that it does not write through; feed it in pieces that
  // fit.
  std::uint32_t state = ~previous;
  constexpr std::size_t kPiece = std::size_t{1} << 30;
  for (std::size_t at = 0; at < bytes.size(); at += kPiece) {
    const Bytes piece = bytes.subspan(at, std::min(kPiece, bytes.size() - at));
    auto* data = const_cast<unsigned char*>(reinterpret_cast<const unsigned char*>(piece.data()));
    state = crc32_iscsi(data, static_cast<int>(piece.size()), state);
  }
  return ~state;
}

std::uint32_t crc32c_join(std::uint32_t first, std::uint32_t second, std::size_t second_bytes) {
  for (std::size_t place = 0; second_bytes != 0; ++place, second_bytes >>= 8)
    first = multiply(first, kPowers[place][second_bytes & 0xff]);
  return first ^ second;
}

}  // namespace kontiki
