#include "multiraft/log_reader.h"

#include "multiraft/shard_parts.h"

#include <algorithm>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kReadBytesMin = 64u << 10;  // a smaller read counts as this: the device takes as long

}  // namespace

std::size_t payload_bytes(std::span<const Entry> entries) {
  std::size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.payload.size();
  return bytes;
}

bool LogReader::may_read(const Replica& replica, Index first) const {
  return bytes_left_ > 0 || !shard_.may_wait_for_device(replica, first);
}

Result<std::vector<Entry>, storage::Error> LogReader::read(const Replica& replica, Index first, Index last,
                                                           std::size_t bytes_max, storage::Wait wait) {
  if (!shard_.may_wait_for_device(replica, first))
    return shard_.store->read(replica.id(), first, last, bytes_max);
  auto read = shard_.store->read(replica.id(), first, last, std::min(bytes_max, bytes_left_), wait);
  const std::size_t bytes = std::max(kReadBytesMin, read ? payload_bytes(*read) : 0);
  bytes_left_ -= std::min(bytes_left_, bytes);
  return read;
}

}  // namespace kontiki::multiraft
