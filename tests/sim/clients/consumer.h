// Consumer: a simulated Kafka consumer that reads everything of every partition of its topics from the
// beginning, following the leaders and their preferred replicas. Reports every answer. Owned by the run; lives on a client node.
#pragma once

#include "kafka/messages/fetch.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

class Consumer {
 public:
  struct Options {
    int number = 0;
    std::vector<std::string> topics;
    std::int32_t max_wait_ms = 200;
    std::int32_t partition_bytes = 64 << 10;
    bool read_committed = false;
    std::string rack = {};
  };

  Consumer(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
           Options options);

  void begin() { tick(); }
  // The next offset to be read.
  Offset position(const PartitionKey& key) const;
  // The next fetch of each partition asks for offset 0.
  void rewind();

 private:
  struct Position {
    Offset next{0};
    // As franz-go, the consumer stays with a preferred replica until the connection or the leader's epoch ends.
    std::int32_t preferred = -1;
    std::int32_t preferred_epoch = -1;
    bool rewinds = false;
  };
  using Request = kafka::FetchRequest;
  using Response = kafka::FetchResponse;

  void tick();
  std::int32_t source_of(const KafkaClient::TopicView& topic, std::size_t partition) const;
  void fetch_from(std::int32_t broker);
  // `followed`: the partitions of the request that this broker does not lead.
  void answered(std::int32_t broker, const Request& request, const std::set<PartitionKey>& followed,
                std::optional<Response> response);
  void take(const std::string& topic, const Request::Partition& asked, const Response::Partition& got,
            const std::set<PartitionKey>& followed);
  void take_committed(const PartitionKey& key, const Response::Partition& got,
                      const std::vector<BatchFacts>& batches);
  void lost();
  std::string who() const { return "consumer " + std::to_string(options_.number); }

  KafkaClient client_;
  Watch& watch_;
  const Options options_;
  std::map<PartitionKey, Position> positions_;
  std::set<std::int32_t> asking_;  // brokers with a fetch under way
  bool refresh_wanted_ = true;
};

}  // namespace kontiki::sim
