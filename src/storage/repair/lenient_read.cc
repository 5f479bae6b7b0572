#include "storage/repair/lenient_read.h"

#include "storage/codec.h"

#include <algorithm>

namespace kontiki::storage {

Result<LenientBytes, Error> read_leniently(env::File& file, const Piece& piece) {
  constexpr std::uint64_t kLostPageBytes = 4096;
  const auto size = file.size();
  if (!size) return unexpected(io_error("read", piece.path, size.error()));
  if (piece.at >= *size) return LenientBytes{};
  const std::uint64_t end = piece.at + std::min<std::uint64_t>(piece.bytes, *size - piece.at);
  Buffer buffer(static_cast<std::size_t>(end - piece.at));
  const auto is_refused = [](const env::DiskResult<std::size_t>& got) {
    return !got && got.error() == env::DiskError::kUnreadable;
  };
  const auto whole = file.read(piece.at, buffer.span());
  if (whole) return LenientBytes{.bytes = Slice(buffer, 0, *whole)};
  if (!is_refused(whole)) return unexpected(read_error(piece, whole.error()));

  LenientBytes read{.bytes = Slice(buffer)};
  std::ranges::fill(buffer.span(), std::byte{0});
  for (std::uint64_t at = piece.at; at < end;) {
    const std::uint64_t page_end = std::min(end, (at / kLostPageBytes + 1) * kLostPageBytes);
    const auto page = buffer.span().subspan(at - piece.at, page_end - at);
    auto got = file.read(at, page);
    if (is_refused(got)) got = file.read(at, page);
    if (!got && !is_refused(got)) return unexpected(read_error(piece, got.error()));
    if (!got) read.unreadable_end = page_end;
    at = page_end;
  }
  return read;
}

}  // namespace kontiki::storage
