// LossWatch: ends a command that would wait for ever for messages that the cluster has lost. It also says why the command
// waits for a bucket. Owned by one reading command, whose thread it blocks for a moment when it asks the cluster.
#pragma once

#include "commands/terminal/shared.h"

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <utility>

namespace kontiki::commands {

class LossWatch {
 public:
  LossWatch(Session& session, std::FILE* err, std::string topic)
      : session_(session), err_(err), topic_(std::move(topic)) {}

  // Takes each event of the consumer. Fails at a lost offset, and says where to go on.
  Outcome<void> note(const rd_kafka_message_t& event);
  bool is_due() const { return std::chrono::steady_clock::now() >= next_look_; }
  // A partition that a loss has left without a leader answers no fetch. Fails if one of `partitions` has never
  // answered, and the cluster's health names lost offsets of it.
  Outcome<void> look(const std::set<std::int32_t>& partitions);

 private:
  Session& session_;
  std::FILE* const err_;
  const std::string topic_;
  std::set<std::int32_t> answered_;
  // Invariant: they have all answered.
  std::set<std::int32_t> at_end_;
  // The wait has been explained, and no message has come since.
  bool has_told_ = false;
  std::chrono::steady_clock::time_point next_look_ = std::chrono::steady_clock::now() + kReachTimeout;
};

}  // namespace kontiki::commands
