// FetchRun: one Fetch request under way: it visits the shards of its partitions one after the other, since
// what one partition gives leaves less room for the next, and waits in their purgatories while there is too
// little to tell. Another thread loads records that only the disk has. The fetch waits for them only if it
// has nothing else to return (docs/design/memory-and-latency.md). An answer without records says that there
// are none: until a partition's leader knows that, and until there is memory for those that there are, the
// fetch waits, also when its time is up. Owned by the ShardBroker of the connection, used only there; what
// travels between the shards is a FetchPass, which belongs to one shard at a time.
#pragma once

#include "base/limits.h"
#include "broker/api/records/fetch_sessions.h"
#include "broker/api/request.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/deadlines.h"
#include "kafka/messages/fetch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {

// One partition of a fetch that exists, and what was found there.
struct FetchRead {
  std::size_t place = 0;  // in FetchRun::places_
  LogId log_id;
  std::size_t shard = 0;
  kafka::FetchRequest::Partition want;
  FetchAnswer answer;
  std::uint64_t changes = 0;  // PartitionHost::changes() before the read
};

struct FetchPass {
  enum class Kind : std::uint8_t {
    kRead,
    kLoad,     // go to the first partition that misses something, and wait until that is in memory
    kWatch,    // wait in the purgatories, unless a partition has changed since the read
    kUnwatch,  // leave them
  };
  Kind kind = Kind::kRead;
  std::size_t home = 0;   // shard of the run
  std::uint64_t run = 0;  // its number there
  std::int8_t isolation_level = 0;
  std::vector<NodeId> near;  // kRead: the brokers in the consumer's rack
  std::size_t bytes_left = 0;
  bool nothing_yet = true;  // no partition has given anything
  bool changes = false;     // kWatch: a partition has changed since it was read
  bool lost_grant = false;  // a large batch of another fetch has taken the memory
  // The first batch exceeded the grant by so much. The budget of the shard that read it pays until the answer.
  std::size_t overdrawn_bytes = 0;
  std::size_t overdrawn_shard = 0;
  std::vector<FetchRead> reads;
  std::size_t next = 0;
  std::size_t work = 0;  // since others had their turn, in bytes read
};

// Takes the pass through its shards, from this one on, and back to its run.
void advance(ShardContext& shard, std::unique_ptr<FetchPass> pass);

class FetchRun {
 public:
  FetchRun(ShardContext& shard, std::int16_t version, const kafka::FetchRequest& request,
           FetchSessions::Opened opened, Respond<kafka::FetchResponse> respond);

  // `id`: the number that the shard has given to this run.
  void start(std::uint64_t id);
  void returned(std::unique_ptr<FetchPass> pass);  // may end the run
  void wake();                                     // likewise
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
  struct Place {
    FetchKey key;
    FetchAnswer answer;
  };

  void look_up(std::vector<FetchItem> items);
  void read();
  void read_again();
  void read_in(std::int64_t delay_us);
  void set_timer();
  void send(FetchPass::Kind kind, std::size_t bytes_max = 0);
  void read_returned();
  void forget_answers();
  bool must_load() const;
  bool lacks_room() const;
  bool has_errors() const;
  bool any_answer(bool FetchAnswer::* flag) const;
  bool is_enough() const;
  bool too_many() const;
  kafka::FetchResponse::Topic& topic_of(kafka::FetchResponse& response, const FetchKey& key) const;
  void name_leaders(kafka::FetchResponse& response) const;

  ShardContext& shard_;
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
  bool woken_ = false;         // while a pass was under way
  bool expired_;               // the client's time is up
  Deadlines::Id timer_ = Deadlines::Id::kNone;
};

}  // namespace kontiki::broker
