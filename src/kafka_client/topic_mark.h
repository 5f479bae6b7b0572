// The mark of a topic: 48 bits of its id. Receipts and ids of events carry it, so that they are refused by a later topic of the
// same name.
#pragma once

#include "kafka_client/client.h"

#include <cstdint>
#include <string>

namespace kontiki::kafka_client {

std::int64_t mark_of(const Uuid& topic_id);

// Fails with kConflict unless the topic has this mark. `pointer`: "The receipt".
Task<> require_mark(Client& client, const std::string& topic, std::int64_t mark, const char* pointer);

}  // namespace kontiki::kafka_client
