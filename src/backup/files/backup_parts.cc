#include "backup/files/backup_parts.h"

#include "base/check.h"

#include <fmt/format.h>
#include <zstd.h>

namespace kontiki::backup {

std::string part_name(const std::string& file, std::int64_t number) {
  return fmt::format("{}.{:06}.zst", file, number);
}

std::string compress_part(std::string_view bytes) {
  // The lowest level takes least from the broker's clients.
  constexpr int kLevel = 1;
  std::string frame(ZSTD_compressBound(bytes.size()), '\0');
  const std::size_t size = ZSTD_compress(frame.data(), frame.size(), bytes.data(), bytes.size(), kLevel);
  CHECK(ZSTD_isError(size) == 0, "zstd has memory");
  frame.resize(size);
  return frame;
}

Result<std::string, std::string> decompress_part(std::string_view frame) {
  // The values for an error and for an unknown size are above the bound, too.
  const auto size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > 2 * kPartBytes) return unexpected<std::string>("it is no frame of zstd, or too large");
  std::string bytes(size, '\0');
  const std::size_t got = ZSTD_decompress(bytes.data(), bytes.size(), frame.data(), frame.size());
  if (ZSTD_isError(got) != 0) return unexpected<std::string>(ZSTD_getErrorName(got));
  return bytes;
}

}  // namespace kontiki::backup
