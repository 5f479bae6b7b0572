#include "posix/disk/direct_io.h"

#include "posix/descriptor.h"

#include <fcntl.h>
#include <memory>
#include <string>
#include <unistd.h>

namespace kontiki::posix {

Slice aligned_pages(std::size_t bytes) {
  Buffer buffer(bytes + kDirectPageBytes);
  void* begin = buffer.data();
  std::size_t room = buffer.size();
  std::align(kDirectPageBytes, bytes, begin, room);
  return {buffer, buffer.size() - room, bytes};
}

int open_direct(int file, int access) {
  const std::string path = "/proc/self/fd/" + std::to_string(file);  // the file may have been renamed
  return retried([&] { return ::open(path.c_str(), access | O_DIRECT | O_CLOEXEC); });
}

std::optional<Slice> read_direct(int file, std::uint64_t at, std::size_t bytes) {
  const Descriptor direct(open_direct(file, O_RDONLY));
  if (direct.number() < 0) return std::nullopt;
  const std::size_t before = at % kDirectPageBytes;
  const Slice pages =
      aligned_pages((before + bytes + kDirectPageBytes - 1) / kDirectPageBytes * kDirectPageBytes);
  const ssize_t n = retried([&] {
    return ::pread(direct.number(), pages.writable().data(), pages.size(), static_cast<off_t>(at - before));
  });
  if (n < static_cast<ssize_t>(before + bytes)) return std::nullopt;
  return pages.sub(before, bytes);
}

}  // namespace kontiki::posix
