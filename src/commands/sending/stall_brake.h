// StallBrake: keeps an idempotent producer from using a whole core while a broker does not answer. librdkafka holds a
// partition's next batch back until the last one is answered, and its thread does not sleep meanwhile. It does sleep while
// the partitions are paused. So a thread of this class pauses them until the next answer comes.
// Owned by the Client, because librdkafka's threads call it until they end.
#pragma once

#include "commands/terminal/shared.h"

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>

namespace kontiki::commands {

class StallBrake {
 public:
  // Before the producer is made of `conf`.
  void listen(rd_kafka_conf_t* conf);
  // The producer sends to these partitions. It outlives the returned thread.
  [[nodiscard]] std::jthread start(rd_kafka_t* producer, const std::string& topic, std::size_t partitions);

 private:
  void count(std::int16_t api_key, bool is_answer);
  void run(rd_kafka_t* producer, rd_kafka_topic_partition_list_t* partitions, const std::stop_token& stop);

  std::mutex mutex_;  // guards what is below
  std::condition_variable_any changed_;
  std::size_t unanswered_ = 0;  // produce requests
  std::uint64_t answers_ = 0;
  bool wants_news_ = false;  // else the thread wakes by its timer, so a fast broker costs no wake-ups
};

}  // namespace kontiki::commands
