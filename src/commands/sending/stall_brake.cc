#include "commands/sending/stall_brake.h"

#include "base/check.h"
#include "kafka/api.h"
#include "posix/side_thread.h"

#include <chrono>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::chrono::milliseconds kStallPatience{10};
// A pause also holds up the partitions of brokers that answer.
constexpr std::chrono::milliseconds kStallPause{250};

}  // namespace

void StallBrake::listen(rd_kafka_conf_t* conf) {
  static constexpr const char* kName = "stall-brake";
  static constexpr auto kOnSent = [](rd_kafka_t*, int, const char*, std::int32_t, std::int16_t api_key,
                                     std::int16_t, std::int32_t, std::size_t, void* self) {
    static_cast<StallBrake*>(self)->count(api_key, false);
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  };
  // librdkafka also reports a request that has failed.
  static constexpr auto kOnAnswer = [](rd_kafka_t*, int, const char*, std::int32_t, std::int16_t api_key,
                                       std::int16_t, std::int32_t, std::size_t, std::int64_t,
                                       rd_kafka_resp_err_t, void* self) {
    static_cast<StallBrake*>(self)->count(api_key, true);
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  };
  const auto on_new = [](rd_kafka_t* producer, const rd_kafka_conf_t*, void* self, char*, std::size_t) {
    const auto error = rd_kafka_interceptor_add_on_request_sent(producer, kName, kOnSent, self);
    return error != RD_KAFKA_RESP_ERR_NO_ERROR
               ? error
               : rd_kafka_interceptor_add_on_response_received(producer, kName, kOnAnswer, self);
  };
  const auto added = rd_kafka_conf_interceptor_add_on_new(conf, kName, on_new, this);
  CHECK(added == RD_KAFKA_RESP_ERR_NO_ERROR, "a producer has one brake");
}

void StallBrake::count(std::int16_t api_key, bool is_answer) {
  if (api_key != std::to_underlying(kafka::ApiKey::kProduce)) return;
  const std::lock_guard lock(mutex_);
  if (!is_answer) ++unanswered_;
  if (is_answer) ++answers_;
  if (is_answer && unanswered_ > 0) --unanswered_;
  if (wants_news_) changed_.notify_one();
}

std::jthread StallBrake::start(rd_kafka_t* producer, const std::string& topic, std::size_t partitions) {
  return posix::start_side_thread(
      "stall-brake", [this, producer, topic, partitions](const std::stop_token& stop) {
        const Owned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy> all(
            rd_kafka_topic_partition_list_new(static_cast<int>(partitions)));
        rd_kafka_topic_partition_list_add_range(all.get(), topic.c_str(), 0,
                                                static_cast<std::int32_t>(partitions) - 1);
        run(producer, all.get(), stop);
      });
}

void StallBrake::run(rd_kafka_t* producer, rd_kafka_topic_partition_list_t* partitions,
                     const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    wants_news_ = true;
    changed_.wait(lock, stop, [this] { return unanswered_ > 0; });
    wants_news_ = false;
    const auto is_answered = [this, before = answers_] { return answers_ != before; };
    if (changed_.wait_for(lock, stop, kStallPatience, is_answered) || stop.stop_requested()) continue;
    lock.unlock();
    rd_kafka_pause_partitions(producer, partitions);
    lock.lock();
    wants_news_ = true;
    changed_.wait_for(lock, stop, kStallPause, is_answered);
    lock.unlock();
    rd_kafka_resume_partitions(producer, partitions);
    // Resuming does not wake librdkafka's threads. A purge without a queue to purge does, and drops nothing.
    rd_kafka_purge(producer, RD_KAFKA_PURGE_F_NON_BLOCKING);
    lock.lock();
  }
}

}  // namespace kontiki::commands
