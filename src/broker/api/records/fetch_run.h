// FetchRun: one Fetch request under way. It sends a FetchPass through the shards of its partitions, and waits in
// their purgatories while there is too little to tell. A shard that wakes the fetch is read again. The other shards are
// visited only if their answers may be different now.
//
// Another thread loads records that only the disk has. The fetch waits for them only if it has nothing else to return
// (docs/design/paths.md). An answer without records says that there are none: until a partition's leader
// knows that, and until there is memory for those that there are, the fetch waits, also when its time is up. Owned by
// the ShardBroker of the connection, used only there.
#pragma once

#include "base/limits.h"
#include "broker/api/records/fetch_pass.h"
#include "broker/api/records/fetch_sessions.h"
#include "broker/api/request.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/deadlines.h"
#include "kafka/messages/fetch.h"

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {

class FetchRun {
 public:
  FetchRun(const RequestContext& context, const kafka::FetchRequest& request, FetchSessions::Opened opened,
           Respond<kafka::FetchResponse> respond);

  // `id`: the number that the shard has given to this run.
  void start(std::uint64_t id);
  void returned(std::unique_ptr<FetchPass> pass);  // may end the run
  void wake(std::size_t by_shard);                 // likewise
  // With so much of the budget for answers; without any, it only sees whether there is something to read, and
  // waits for its turn (Connections::await_grant) if so.
  void read(std::size_t granted);
  std::size_t bytes_max() const { return std::max<std::size_t>(std::min(max_bytes_, readable_bytes_), 1); }
  bool is_behind() const { return respond_.is_behind(); }
  bool is_wanted() const { return respond_.wanted(); }
  // It might wait for memory that its own client's answers have.
  bool can_wait() const { return !too_many() && !respond_.has_answers_behind(); }
  void expire();  // the client's time is up
  void finish();
  std::size_t partitions() const { return places_.size(); }
  // Before it is destroyed: nobody has to wake it any more.
  void leave_purgatories();

 private:
  using ShardSet = std::bitset<64>;  // further shards share a bit, which only costs a read
  struct Place {
    FetchKey key;
    FetchAnswer answer;
  };

  void look_up(std::vector<FetchItem> items);
  void read();
  void stop_waiting();
  void read_again();
  void set_timer();
  void send(FetchPass::Kind kind, std::size_t bytes_max = 0);
  void read_returned();
  void forget_answers();
  bool must_load() const;
  bool lacks_room() const;
  bool has_errors() const;
  bool any_answer(bool FetchAnswer::* flag) const;
  bool is_enough() const;
  void note_rack_consumer();
  bool too_many() const;
  kafka::FetchResponse::Topic& topic_of(kafka::FetchResponse& response, const FetchKey& key) const;
  void name_leaders(kafka::FetchResponse& response) const;

  ShardContext& shard_;
  const std::uint64_t connection_;
  const std::int16_t version_;
  const std::int8_t isolation_level_;
  const std::vector<NodeId> near_;  // the brokers in the consumer's rack
  const std::size_t min_bytes_;
  const std::size_t max_bytes_;
  const std::int64_t wait_us_;
  const std::int32_t session_id_;
  const bool incremental_;
  Respond<kafka::FetchResponse> respond_;

  std::uint64_t id_ = 0;
  std::vector<Place> places_;     // in serving order
  std::vector<FetchRead> reads_;  // by shard; empty while a pass is under way with them
  // A fetch reads at most the sum of its partitions' limits, and a first batch that exceeds its limit.
  std::size_t readable_bytes_ = limits::kMessageBytesMax;
  std::size_t bytes_ = 0;      // read last
  std::size_t granted_ = 0;    // of the budget for answers, while a pass reads
  bool has_room_ = false;      // whether that was something, when it was read last
  std::int64_t read_us_ = 0;   // when that began, monotonic
  std::int64_t begun_us_ = 0;  // when the first read did
  bool watched_ = false;       // some purgatory may know of us
  bool waiting_ = false;       // in the purgatories, with no pass under way
  ShardSet woken_by_;          // since the last read began
  bool expired_;               // the client's time is up
  Deadlines::Id timer_ = Deadlines::Id::kNone;
};

}  // namespace kontiki::broker
