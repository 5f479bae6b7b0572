// TransactionalProduce: the batches of one Produce request with a transactional id, on one shard. The partitions
// in which the transaction is not open yet ask its coordinator together, in one call. Lives for one task.
#pragma once

#include "broker/replicas/partition_host.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

class TransactionalProduce {
 public:
  // `version`: of the request.
  TransactionalProduce(std::string id, std::int16_t version)
      : id_(std::move(id)), is_version2_(version >= kAddsSince) {}

  // As PartitionHost::produce().
  void produce(PartitionHost& host, const Slice& batch, std::int64_t deadline_us, ProduceDone done);
  // Once, after the last batch.
  void ask_coordinator(ShardContext& shard);

 private:
  static constexpr std::int16_t kAddsSince = 12;
  struct Waiting {
    LogId partition;
    JoinTicket ticket;
  };

  std::string id_;
  bool is_version2_;
  std::map<std::pair<ProducerId, std::int16_t>, std::vector<Waiting>> waiting_;  // by producer and epoch
};

}  // namespace kontiki::broker
