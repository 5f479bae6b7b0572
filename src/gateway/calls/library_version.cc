#include "gateway/calls/library_version.h"

#include "base/utf8.h"

#include <fmt/format.h>

#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kShownVersionBytesMax = 40;

using MajorAndMinor = std::pair<std::uint32_t, std::uint32_t>;

std::optional<MajorAndMinor> first_numbers_of(std::string_view version) {
  MajorAndMinor numbers;
  const char* end = version.data() + version.size();
  const auto [dot, error] = std::from_chars(version.data(), end, numbers.first);
  if (error != std::errc() || dot == end || *dot != '.') return std::nullopt;
  if (std::from_chars(dot + 1, end, numbers.second).ec != std::errc()) return std::nullopt;
  return numbers;
}

}  // namespace

Outcome<> check_library_version(std::string_view library, std::string_view broker) {
  const std::optional<MajorAndMinor> needed = first_numbers_of(library);
  if (needed && needed <= first_numbers_of(broker)) return {};
  const std::string shown = short_text(library, kShownVersionBytesMax);
  if (!needed)
    return refuse(Code::kBadRequest, fmt::format("\"{}\" must be a version such as {}, not '{}'.",
                                                 kLibraryParameter, broker, shown));
  return refuse(Code::kOldBroker,
                fmt::format("The library has version {}, and the broker has {}. Upgrade the brokers first.",
                            shown, broker));
}

}  // namespace kontiki::gateway
