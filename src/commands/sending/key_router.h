// KeyRouter: chooses the partitions of one topic's keys, by its key.partitioner. Owned by one command, whose thread it
// blocks. The Session must outlive it.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka/partitioner.h"

#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki::commands {

class KeyRouter {
 public:
  KeyRouter(Session& session, TopicInfo topic);

  // A partitioner in the client file wins over the topic's. Without both, librdkafka's default counts. -1 leaves the choice
  // to the Sender. The first call asks the cluster. Later calls notice new partitions and a new rule within half a minute.
  Outcome<std::int32_t> partition_of(std::string_view key);
  // The client file names a partitioner.
  bool is_overruled() const { return is_overruled_; }

 private:
  coro::Task<> read_rule();
  coro::Task<> refresh();

  Session& session_;
  TopicInfo topic_;
  bool is_overruled_ = false;
  std::optional<kafka::Partitioner> of_client_ =
      kafka::Partitioner::kCrc32;  // none: only librdkafka has the rule
  std::optional<kafka::Partitioner> of_topic_;
  std::optional<SteadyClock::time_point> asked_at_;
};

}  // namespace kontiki::commands
