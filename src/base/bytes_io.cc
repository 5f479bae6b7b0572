#include "base/bytes_io.h"

#include <algorithm>

namespace kontiki {

void ByteWriter::grow(std::size_t more_bytes) {
  constexpr std::size_t kFirstBytes = 256;  // most answers and frames fit
  capacity_ = std::max({size_ + more_bytes, 2 * size_, kFirstBytes});
  auto larger = std::make_unique_for_overwrite<std::byte[]>(capacity_);
  if (size_ != 0) std::memcpy(larger.get(), out_.get(), size_);
  out_ = std::move(larger);
}

}  // namespace kontiki
