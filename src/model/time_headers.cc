#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki {
namespace {

constexpr std::int64_t kYear1973Ms = 100'000'000'000;
constexpr std::int64_t kYear2001Seconds = 1'000'000'000;
constexpr std::int64_t kYear2001Ms = 1'000'000'000'000;

// These bytes are also a big-endian number, and stored records are read as that.
bool is_digits_with_blanks(std::string_view text) {
  return text.find_first_not_of("0123456789 \t\r\n") == std::string_view::npos &&
         text.find_first_of("0123456789") != std::string_view::npos &&
         text.find_first_of(" \t\r\n") != std::string_view::npos;
}

}  // namespace

std::optional<std::int64_t> read_milliseconds(Bytes value) {
  const std::string_view text = as_text(value);
  const bool is_text = std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
  if (text.empty() || (!is_text && text.size() > sizeof(std::int64_t))) return std::nullopt;
  std::int64_t ms = 0;
  for (const char c : text) {
    if (is_text && (c < '0' || c > '9')) return std::nullopt;
    ms = is_text ? ms * 10 + (c - '0') : ms * 256 + static_cast<unsigned char>(c);
    if (ms >= kTooLargeMs) return std::nullopt;
  }
  return ms;
}

std::optional<std::string> mistake_in_time(const RecordHeader& header, bool is_queue) {
  const std::string_view text = as_text(header.value.value_or(Bytes()));
  const auto ms = read_milliseconds(as_bytes(text));
  const auto said = [&](std::string_view what) { return fmt::format("the header {} {}", header.name, what); };
  if (is_digits_with_blanks(text)) return said("must hold milliseconds without a blank or a line end");
  if (text.starts_with('-') && !ms) return said("must hold milliseconds that are not negative");
  if (text.size() == sizeof(std::int32_t) && text.front() == '\xff')
    return said("must hold milliseconds that are not negative");
  if (!ms) return said("must hold milliseconds, as digits or as a big-endian number");
  const bool is_time = header.name == kDeliveryTimeHeader;
  if (is_time && *ms < kYear1973Ms && *ms >= kYear2001Seconds)
    return said(fmt::format("must hold milliseconds since 1970, and {} looks like seconds", *ms));
  if (is_time && *ms < kYear1973Ms && *ms > 0 && is_queue)
    return said(fmt::format("must hold milliseconds since 1970; for a wait of {} ms use {}", *ms,
                            kDeliveryDelayHeader));
  if (header.name == kDeliveryDelayHeader && *ms >= kYear2001Ms)
    return said(
        fmt::format("must hold milliseconds from now; for the time {} use {}", *ms, kDeliveryTimeHeader));
  return std::nullopt;
}

}  // namespace kontiki
