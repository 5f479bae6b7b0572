// A job counts as dead before its letter has reached the dead-letter topic. These functions wait for the letters that are
// on their way when they are called. The wait is bounded, and each gives false if a letter may still be missing then.
//
// They do not wait for a group that the user may not describe, or for Kafka. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/client.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

inline constexpr std::string_view kLateLetters =
    "the letters of some dead jobs have not arrived yet; see `kontiki cluster health`, and try again";

struct MoveWait {
  // None stands for half of the client's patience.
  std::optional<std::int64_t> us = {};
  bool has_results = false;
};

// This waits for one share group in one topic. A queue's group has the queue's name.
Task<bool> await_moves_from(Client& client, const std::string& topic, const std::string& group,
                            MoveWait wait);
// This waits for all groups that write to a dead-letter topic. With `origin` it waits only for those of that topic.
Task<bool> await_letters_to(Client& client, const std::string& target,
                            const std::optional<std::string>& origin);

}  // namespace kontiki::kafka_client
