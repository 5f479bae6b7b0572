// The least that librdkafka takes for a Kafka cluster: one broker that leads all twelve partitions of every topic,
// and does nothing with a message but replicate it (bare_replicas.h). One flush serves all requests of a turn. What a user of librdkafka can at best
// have on this machine: a broker has more to do, and a client cannot do less. A transaction replicates its end, too.
#pragma once

#include <cstdint>
#include <string>

namespace kontiki::bench {

// Serves 127.0.0.1:`port` on the calling thread until the process is killed. Batches are not kept in any form
// that could be read again. Fails if the port is taken, or if a client asks for more than to produce.
[[noreturn]] void serve_bare_kafka(const std::string& folder, std::uint16_t port);

}  // namespace kontiki::bench
