// ProduceRun: one Produce request under way: its answers are gathered here until all partitions have one or
// its time is over. Owned by the ShardBroker of the connection, used only there; partitions answer to its
// number, so one that is over does no harm.
#pragma once

#include "broker/api/request.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/produce.h"

#include <boost/container/small_vector.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::broker {

// A batch as the log may keep it: one that is nearly all of the buffer that its request was read into stays
// where it is; a smaller one is copied, since it would keep the whole buffer in memory, which nobody counts.
Slice for_log(Slice batch, std::size_t buffer_bytes);

// Whether it names so many partitions that it must not be answered: each takes more words than it takes to
// name it.
bool is_far_too_wide(const kafka::ProduceRequest& request, const metadata::Cluster& cluster);

// The answer for a topic of which no partition is written.
kafka::ProduceResponse::Topic refusal_of(const kafka::ProduceRequest::Topic& topic, kafka::ErrorCode error,
                                         const std::optional<std::string>& message = {});
// The same for a whole request. It counts the errors.
kafka::ProduceResponse refusal_of(ShardContext& shard, const kafka::ProduceRequest& request,
                                  kafka::ErrorCode error, const std::optional<std::string>& message = {});

class ProduceRun {
 public:
  ProduceRun(ShardContext& shard, std::int16_t acks, Respond<kafka::ProduceResponse> respond);

  // The places of the answer, in the order of the request; the number is that of the place.
  std::size_t add(const kafka::ProduceRequest::Topic& topic, bool new_topic, std::int32_t partition,
                  const std::optional<Slice>& batch);
  // All places are added: from now on the last answer ends the run.
  void set_places(std::size_t open) { open_ = open; }
  void keep_deadline(std::shared_ptr<void> deadline) { deadline_ = std::move(deadline); }

  void answer(std::size_t place, ProduceResult&& result);
  void prefetch(ReplySink::Depth depth) const { respond_.prefetch(depth); }
  bool complete() const { return open_ == 0; }
  // Sends what there is; what has no answer yet has timed out.
  void finish();

 private:
  struct Topic {
    std::string name;
    TopicId id;
  };
  struct Place {
    std::uint32_t topic = 0;  // in topics_
    std::int32_t partition = 0;
    std::uint32_t messages = 0;
    std::uint32_t bytes = 0;
    std::optional<ProduceResult> result = {};
    kafka::ErrorCode error() const { return result ? result->error : kafka::ErrorCode::kRequestTimedOut; }
  };
  kafka::ProduceResponse take_response();
  void count_by_topic();

  ShardContext& shard_;
  const std::int16_t acks_;
  Respond<kafka::ProduceResponse> respond_;
  std::shared_ptr<void> deadline_;  // of ProduceRuns
  // Most requests have one batch, and their run is then one piece of memory.
  boost::container::small_vector<Topic, 1> topics_;
  boost::container::small_vector<Place, 1> places_;
  std::size_t open_ = 0;
};

}  // namespace kontiki::broker
