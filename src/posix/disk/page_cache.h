// The page cache of the system: tells which parts of a file are in memory, brings more of it there, and drops
// it. Called by PosixDisk; `file` is an open descriptor.
#pragma once

#include "base/slice.h"
#include "posix/disk/load_pacer.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::posix {

// As many of the bytes from `at` on as are in memory, or all of them if the system cannot tell (before Linux
// 6.5) or the file ends before `at`. Starts no read, which a read that does not wait would do where it fails.
std::size_t cached_prefix(int file, std::uint64_t at, std::size_t bytes);

// Reads these bytes, but not the holes among them, into memory. Waits for the device, and before each request
// to it as the pacer says. What cannot be read is for the next read to find. False if cached_prefix does not
// find what was just read: the file system (overlayfs) has its pages elsewhere.
bool load(int file, std::uint64_t at, std::size_t bytes, LoadPacer& pacer);

// Reads these bytes past the page cache, after the pacer's pause. Returns nothing where read_direct() does.
std::optional<Slice> load_direct(int file, std::uint64_t at, std::size_t bytes, LoadPacer& pacer);

// A last page that is not full stays: whoever appends to it would have to wait until it is read again.
void drop_full_pages(int file);

}  // namespace kontiki::posix
