// The least that librdkafka takes for large batches into three replicas, with TLS on all connections or on none. Each
// of the twelve partitions has a leader and two followers. Each of these is a thread that receives a request into one
// buffer, and writes it over old bytes past the page cache. There is no format and no checksum, and followers
// acknowledge through memory.
#pragma once

#include <cstdint>
#include <string>

namespace kontiki::bench {

// Serves `port` of 127.0.0.1 to 127.0.0.12 until the process is killed. A client with TLS must not check the certificate.
[[noreturn]] void serve_bare_batches(const std::string& folder, std::uint16_t port, bool has_tls);

}  // namespace kontiki::bench
