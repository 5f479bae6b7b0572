// ProducePipe: one connection to a leader, with several Produce requests in flight. A request has batches of several
// partitions. Owned by the BatchStream, which replaces a pipe that is over.
#pragma once

#include "commands/sending/sender.h"
#include "kafka/messages/produce.h"
#include "kafka_client/client.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

namespace kontiki::commands {

class ProducePipe {
 public:
  // Runs once for each batch, in the order of their sending. It must not destroy the pipe.
  using Answered = std::function<void(const kafka::ProduceResponse::Partition&, bool is_throttled)>;
  // `changed` is notified when has_room() or is_over() may have another result.
  ProducePipe(kafka_client::Client& client, std::int32_t node, const SendOptions& options,
              coro::Signal& changed, Answered answered);

  bool has_room() const;
  bool has_failed() const { return running_.is_done(); }
  // It has failed, or it is idle and its connection or its login has ended.
  bool is_over() const;
  // Adds the batch to the next request. Requires has_room(), and a flush() between two batches of a partition.
  void add(std::int32_t partition, Slice batch);
  void flush();
  // Answers all batches in flight with kNetworkException. The pipe can only be destroyed afterwards.
  void abandon();
  // Requires has_failed(). Only once.
  coro::Problem take_problem() { return running_.outcome().error(); }

 private:
  coro::Task<> run(kafka_client::Client& client, std::int32_t node);
  // A batch that the response leaves out gets the error `otherwise`.
  void answer_oldest(kafka::ProduceResponse response, kafka::ErrorCode otherwise);

  const SendOptions& options_;
  coro::Signal& changed_;
  const Answered answered_;
  std::unique_ptr<kafka_client::Link> link_;  // null while it connects
  std::int16_t version_ = 0;
  std::vector<kafka::ProduceRequest::Partition> unsent_;
  std::size_t unsent_bytes_ = 0;
  std::deque<std::vector<std::int32_t>> in_flight_;  // the partitions of each request; has_room() bounds it
  coro::Signal sent_;
  coro::Task<> running_;
};

}  // namespace kontiki::commands
