// Brings verdicts to the leaders of their jobs. Arguments outlive the Task.
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/taking/job.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::kafka_client {

class JobProtocol;

using Rulings = std::vector<Outcome<Ruling>>;

// The Problem kConflict for kOvertaken and kClosed.
Outcome<> check(Ruling ruling);

// One outcome for each verdict, in their order. All leaders are asked at once, for ten seconds in all or for `patience_us`.
// A receipt of another queue, or of a deleted topic of this name, gets a Problem. `protocol`: Wanted::protocol of their take.
Task<Rulings> settle(Client& client, const QueueName& queue, const std::vector<Verdict>& verdicts,
                     JobProtocol* protocol = nullptr, std::optional<std::int64_t> patience_us = {});

}  // namespace kontiki::kafka_client
