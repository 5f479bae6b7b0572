// UniqueSender: a simulated producer of jobs with ids. All senders draw the ids of a moment from the same few, so batches
// mix repeats and new jobs. It sends a batch until it is acknowledged, and reports the answer. Owned by the run.
#pragma once

#include "kafka/messages/produce.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::sim {

class UniqueSender {
 public:
  // `producer` is kNoProducer for a sender without sequences.
  UniqueSender(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
               std::string topic, ProducerId producer);

  void begin() { next(); }
  void finish() { finishing_ = true; }
  bool finished() const { return finishing_ && jobs_.empty(); }

 private:
  void next();
  void make_batch();
  void send();
  void answered(const kafka::ProduceResponse::Partition& answer);

  KafkaClient client_;
  Watch& watch_;
  const std::string topic_;
  const ProducerId producer_;
  std::int32_t sequence_ = 0;
  std::vector<UniqueHistory::Answer> jobs_;  // of the batch that is under way
  kafka::ProduceRequest request_;
  bool finishing_ = false;
};

}  // namespace kontiki::sim
