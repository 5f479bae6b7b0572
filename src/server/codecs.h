// Passes the broker's compression codecs up to main(), which hands them to the client commands.
#pragma once

#include "broker/replicas/compression.h"

namespace kontiki::server {

// None if the bytes are damaged, or unpack to more than `bytes_max`.
inline std::optional<Slice> decompress(Codec codec, Bytes bytes, std::size_t bytes_max) {
  const auto unpacked = broker::decompress(codec, bytes, bytes_max);
  return unpacked ? std::optional(*unpacked) : std::nullopt;
}

}  // namespace kontiki::server
