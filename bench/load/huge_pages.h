// Memory for the direct writes of bare programs. A virtual disk takes less from small pages than from huge ones.
#pragma once

#include "base/slice.h"
#include "posix/direct_io.h"

#include <cstdint>
#include <string_view>
#include <sys/mman.h>

namespace kontiki::bench {

inline constexpr std::size_t kHugePageBytes = 2U << 20;

inline Slice huge_pages(std::size_t count) {
  const Buffer memory((count + 1) * kHugePageBytes);
  const auto address = reinterpret_cast<std::uintptr_t>(memory.data());
  Slice pages =
      Slice(memory).sub((kHugePageBytes - address % kHugePageBytes) % kHugePageBytes, count * kHugePageBytes);
  ::madvise(pages.writable().data(), pages.size(), MADV_HUGEPAGE);  // best effort
  return pages;
}

// Adds the rest of the last page. Requires that `bytes` is the beginning of such memory.
inline std::string_view in_whole_pages(std::string_view bytes) {
  const std::size_t pages = (bytes.size() + posix::kDirectPageBytes - 1) / posix::kDirectPageBytes;
  return {bytes.data(), pages * posix::kDirectPageBytes};
}

}  // namespace kontiki::bench
