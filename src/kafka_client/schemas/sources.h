// The schema that a record names, with all that it refers to. Arguments outlive the Tasks.
#pragma once

#include "base/uuid.h"
#include "kafka_client/client.h"
#include "schema/schema.h"

#include <cstdint>

namespace kontiki::kafka_client {

// The status() of a Problem is 404 for an unknown schema, and 403 if the user may not see it.
Task<schema::Source> schema_source(Client& client, std::int32_t id);
Task<schema::Source> schema_source(Client& client, const Uuid& guid);

}  // namespace kontiki::kafka_client
