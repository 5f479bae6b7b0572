// The needs of reads and writes that bypass the page cache (O_DIRECT), and such a read. `file` is an open descriptor.
#pragma once

#include "base/slice.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::posix {

// A direct transfer has whole pages, in the file and in memory.
inline constexpr std::size_t kDirectPageBytes = 4096;

Slice aligned_pages(std::size_t bytes);

// Returns another descriptor of the file, or -1. `access` is O_RDONLY or O_WRONLY.
int open_direct(int file, int access);

// Returns nothing if the file ends too early, or if the file system or the device refuses the read.
std::optional<Slice> read_direct(int file, std::uint64_t at, std::size_t bytes);

}  // namespace kontiki::posix
