// Reads record batches that come from our own Fetch and ShareFetch requests, without librdkafka.
#pragma once

#include "client/connection/routes.h"
#include "client/records/record_format.h"
#include "client/requests/offsets.h"
#include "client/terminal/shared.h"
#include "model/record_batch.h"
#include "records/fetched_records.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace kontiki::client {

using records::FetchedRecords;

// Returns the records whose offsets are `wanted`, up to `count_max`. Control records are left out.
// The records point to `from.topic`.
Outcome<FetchedRecords> read_batches(const TopicPartition& from, const Slice& batches, std::size_t count_max,
                                     const std::function<bool(std::int64_t)>& wanted);

}  // namespace kontiki::client
