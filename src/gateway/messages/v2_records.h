// Reads the records of a v2 request of the REST Proxy into a Producer.
#pragma once

#include "gateway/calls/call.h"
#include "gateway/messages/embedded.h"
#include "kafka_client/produce/producer.h"
#include "metadata/settings/topic_configs.h"

#include <cstddef>
#include <optional>
#include <vector>

namespace kontiki::gateway {

struct V2Records {
  Producer producer;
  std::vector<Outcome<Producer::Written>> refusals;  // one for each record; none if `producer` may be sent
};
// Reads the body. The call's arguments are the topic, and perhaps a partition. `turn` is that of the Producer.
Task<V2Records> read_v2_records(Call& call, Embedded format, std::size_t turn);

}  // namespace kontiki::gateway
