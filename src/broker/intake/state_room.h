// StateRoom: whether the brokers of a partition have memory for more ids, tokens and delayed records. A plain value.
#pragma once

#include "broker/intake/refusal.h"
#include "model/ids.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace kontiki::broker::intake {

struct StateRoom {
  NodeId full_broker = kNoNode;
  bool takes_tokens = true;  // Invariant: true unless is_full().

  bool is_full() const { return full_broker != kNoNode; }
  Refusal refusal(std::string_view what) const {
    const std::string why = fmt::format(
        "broker {} has no memory for more {} (state.memory.bytes): try later, and see `kontiki cluster health`",
        full_broker.value, what);
    return {.error = kafka::ErrorCode::kNotEnoughReplicas, .message = why, .note = why};
  }
};

}  // namespace kontiki::broker::intake
