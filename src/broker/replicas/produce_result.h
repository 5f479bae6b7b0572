// A produced batch on its way into a partition, and its answer. Values.
#pragma once

#include "base/slice.h"
#include "kafka/messages/produce.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

// The answer to one produced batch.
struct ProduceResult {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::int64_t base_offset = -1;
  std::int64_t log_append_time_ms = -1;
  std::int64_t log_start_offset = -1;
  std::string message = {};  // for people; empty unless an error
  std::vector<kafka::ProduceResponse::RecordError> bad_records = {};
  NodeId leader = kNoNode;
  std::int32_t leader_epoch = -1;
  std::vector<kafka::ProduceResponse::Record> records = {};  // empty unless the batch had repeats
};
using ProduceDone = std::move_only_function<void(ProduceResult&&)>;

struct QueuedBatch {
  Slice batch;
  std::int64_t deadline_us;
  ProduceDone done;
  // The batch waits for an earlier one until this monotonic time. It is 0 if the batch was never held.
  std::int64_t held_until_us = 0;
  // In version 2 of transactions, the first sequence of an epoch must be 0.
  bool is_version2 = false;
};

enum class ProduceProgress : std::uint8_t {
  // The batch is proposed, held or answered.
  kHandled,
  // The replica or the budget for unpacking has no room. Nothing has happened, and the batch is untouched.
  kNoRoom,
};

}  // namespace kontiki::broker
