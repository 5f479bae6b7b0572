// BatchStream: sends the batches of a BatchBuffer to their leaders, and repeats each until it has an outcome or its time
// is over. Owned by our own Sender. It runs on a thread of its own, which alone uses the Session meanwhile.
#pragma once

#include "commands/sending/batch_buffer.h"
#include "commands/sending/produce_pipe.h"
#include "commands/sending/sender.h"
#include "commands/terminal/shared.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

namespace kontiki::commands {

class BatchStream {
 public:
  BatchStream(Session& session, BatchBuffer& buffer, const kafka_client::TopicRef& topic,
              SendOptions options);

  // Blocks until the stop is requested. Only once.
  void run(const std::stop_token& stop);
  // From any thread.
  void wake();

 private:
  struct Route {
    kafka_client::BatchWindow window;
    std::int32_t leader = -1;
    std::int32_t sent_to = -1;                     // the broker that has the batches in flight
    std::optional<std::int64_t> failing_since_us;  // the first of the failures in a row
    std::int64_t paused_until_us = 0;
    std::string failure;  // the latest of these
    std::int64_t advanced_us =
        0;  // when its leader last accepted a batch of any partition, while this one had no failure

    bool is_stuck() const { return !window.is_empty() && (leader < 0 || failing_since_us); }
  };

  coro::Task<> send_until(const std::stop_token& stop);
  coro::Task<> follow_leaders();
  coro::Task<> fetch_producer();
  void set_leaders(const kafka_client::TopicRef& topic);
  bool has_stuck_route() const;

  // Does all that is possible now, and returns the time for the next call.
  std::int64_t advance();
  void remove_ended_pipes();
  // Both return whether they found a batch.
  bool give_up_late_batches();
  bool send_batches();
  bool is_sendable(const Route& route) const;
  bool ensure_producer(const Route& route);
  ProducePipe& pipe_to(std::int32_t node);
  void answered(const kafka::ProduceResponse::Partition& answer);
  void pause_route(Route& route, std::string failure) const;
  std::int64_t deadline_us(const Route& route) const;
  std::string reason_for_timeout(std::int32_t partition, const Route& route) const;

  Session& session_;
  BatchBuffer& buffer_;
  const SendOptions options_;
  const Codec codec_;

  std::int64_t now_us_ = 0;               // at the start of advance()
  std::map<std::int32_t, Route> routes_;  // by partition
  std::optional<ProducerStamp> producer_;
  std::optional<coro::Problem> fatal_;  // it fails all batches
  std::string producer_failure_;        // of the latest request for an id
  std::string lookup_failure_;          // of the latest request for leaders
  std::vector<SettledBatch> outcomes_;  // until advance() reports them
  std::set<std::int32_t> accepting_;    // the brokers that have accepted a batch since advance()
  bool was_throttled_ = false;
  coro::Signal changed_;
  coro::Signal stuck_;
  std::map<std::int32_t, ProducePipe> pipes_;  // by broker
  std::optional<coro::Task<>> fetching_producer_;
};

}  // namespace kontiki::commands
