// UnsentPolls: the polls of one Consumer whose answers have not left the broker whole. Their records do not count as
// consumed. Bounded: a connection sends one answer at a time, and rewind() drops the polls that have ended.
#pragma once

#include "gateway/cluster/clients.h"
#include "http/exchange.h"
#include "kafka_client/reader.h"

#include <memory>
#include <vector>

namespace kontiki::gateway {

class UnsentPolls {
 public:
  void add(const http::Exchange& exchange, const records::FetchedRecords& fetched);
  // The positions without the records of these polls. A commit may cover them.
  Offsets committable(Offsets positions) const;
  // Sets the positions back to the first records of the answers that were cut.
  void rewind(Offsets& positions);
  // The partition gets a position that does not follow from these polls.
  void forget(const TopicPartition& partition);

 private:
  struct Poll {
    std::shared_ptr<const http::Delivery> delivery;
    Offsets starts;
  };
  std::vector<Poll> polls_;
};

}  // namespace kontiki::gateway
