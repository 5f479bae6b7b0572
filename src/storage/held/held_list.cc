#include "storage/held/held_list.h"

#include <limits>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kHeldNumberMax = std::numeric_limits<std::uint64_t>::max() / 2;
constexpr unsigned kDigitBits = 7;
constexpr std::uint8_t kMoreDigits = 0x80;

// LEB128, since every state record repeats the list.
void write_digits(ByteWriter& out, std::uint64_t number) {
  for (; number >= kMoreDigits; number >>= kDigitBits)
    out.fixed(static_cast<std::uint8_t>(number | kMoreDigits));
  out.fixed(static_cast<std::uint8_t>(number));
}

// At most 63 bits.
std::optional<std::uint64_t> read_digits(ByteReader& in) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 63; shift += kDigitBits) {
    const auto digit = in.fixed<std::uint8_t>();
    number |= std::uint64_t{digit % unsigned{kMoreDigits}} << shift;
    if (digit < kMoreDigits) return in.ok() ? std::optional(number) : std::nullopt;
  }
  return std::nullopt;
}

}  // namespace

void write_held_list(ByteWriter& out, const std::vector<HeldFile>& files) {
  out.fixed(static_cast<std::uint32_t>(files.size()));
  Index before;
  for (const HeldFile& file : files) {
    write_digits(out, file.first.value - before.value - 1);
    write_digits(out, file.last.value - file.first.value);
    write_digits(out, file.number);
    before = file.last;
  }
}

std::optional<std::vector<HeldFile>> read_held_list(ByteReader& in) {
  std::vector<HeldFile> files(in.count(3));
  std::uint64_t before = 0;
  for (HeldFile& file : files) {
    const auto gap = read_digits(in);
    const auto more = read_digits(in);
    const auto number = read_digits(in);
    if (!gap || !more || !number || *gap >= kHeldNumberMax - before) return std::nullopt;
    const std::uint64_t first = before + *gap + 1;
    if (*more > kHeldNumberMax - first) return std::nullopt;
    before = first + *more;
    file = {Index(first), Index(before), *number};
  }
  if (!in.ok()) return std::nullopt;
  return files;
}

}  // namespace kontiki::storage
