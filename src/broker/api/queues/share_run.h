// ShareRun: one ShareFetch, ShareAcknowledge or TakeJobs under way. It visits the shards of its partitions one after the
// other, since what one gives leaves less to be taken from the next. Acknowledgements go with the first visit.
// What the partitions decide is answered when it is committed, which they wait for side by side. While there is
// nothing to be had, the run waits in their purgatories. A partition of its first shard that gets a batch meanwhile
// may claim the run and serve it at once (Members::wait).
//
// Owned by the ShardContext of the connection, used only there; what travels between the shards is a SharePass,
// which belongs to one shard at a time.
#pragma once

#include "broker/api/queues/share_partition.h"
#include "broker/queue/share_host.h"
#include "broker/shard/deadlines.h"
#include "kafka/error.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// One partition of a request, and what came of it.
struct SharePlace {
  SharePartition partition;
  std::vector<share::Acknowledgement> acknowledgements = {};
  bool acknowledges = false;  // there were some; the run takes them away
  bool is_new = false;        // the session did not have it before
  // It runs on the partition's shard, in the task of the first visit. So both share a flush.
  std::function<void(ShardContext&)> before = {};

  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  NodeId leader = kNoNode;  // with kNotLeaderOrFollower, if it is known
  std::int32_t leader_epoch = -1;
  ShareAnswer answer = {};
  std::size_t turn = 0;  // the run visits its places in this order
};

struct SharePass {
  enum class Kind : std::uint8_t {
    kServe,
    kLoad,      // go to the partition that misses something, and wait until it has that
    kWatch,     // wait in the purgatories, unless there is news since the visit
    kUnwatch,   // leave them
    kWithdraw,  // take the claim back, and nothing else
  };
  struct Visit {
    std::size_t place = 0;  // in ShareRun::places_
    LogId log_id;
    std::size_t shard = 0;
    std::vector<share::Acknowledgement> acknowledgements = {};
    std::uint64_t changes = 0;  // PartitionHost::news() before it was served
    std::optional<ReadPlace> pending = std::nullopt;
    bool lacks_start = false;
    std::function<void(ShardContext&)> before = {};

    bool must_load() const { return pending || lacks_start; }
  };
  Kind kind = Kind::kServe;
  std::size_t home = 0;       // shard of the run
  std::uint64_t run = 0;      // its number there
  ShareRequest request;       // without acknowledgements; what it may still take
  std::size_t bytes_min = 0;  // a partition with fewer new bytes gives no records
  std::int64_t taken = 0;     // records
  bool changes = false;       // kWatch: a partition has changed since it was served
  // Only the shard of the first visit uses it. kWatch offers it to the partitions there, and so does kServe at its
  // end if `waits_at_once`. The next kServe or kWithdraw takes it back.
  ShareClaim claim;
  bool waits_at_once = false;  // it need not wait for the commit of its acknowledgements first
  bool is_claimed = false;     // a partition was first, and nothing was visited
  std::vector<Visit> visits;
  std::size_t next = 0;
};

// Takes the pass through its shards, from this one on, and back to its run.
void advance_share(ShardContext& shard, std::unique_ptr<SharePass> pass);

class ShareRun {
 public:
  struct Options {
    ShareRequest request;       // without acknowledgements
    std::int64_t wait_us = 0;   // for records
    std::size_t bytes_min = 0;  // that it waits for, in one partition
    bool is_behind = false;     // the client has yet to take earlier answers
    // If set: whether the client still has its rights. A run that has waited acquires nothing without them.
    std::function<bool()> is_allowed = {};
  };
  using Done = std::move_only_function<void(std::vector<SharePlace>)>;
  // `is_wanted`: whether the client is still there.
  ShareRun(ShardContext& shard, Options options, std::vector<SharePlace> places,
           std::function<bool()> is_wanted, Done done);
  ~ShareRun();

  // `id`: the number that the shard has given to this run. All of these may end it.
  void start(std::uint64_t id);
  void returned(std::unique_ptr<SharePass> pass);
  void answered(std::size_t place, kafka::ErrorCode error, NodeId leader, std::int32_t leader_epoch,
                ShareAnswer answer);
  // A partition has claimed the run, and this came of it.
  void handed(std::size_t place, kafka::ErrorCode error, NodeId leader, std::int32_t leader_epoch,
              ShareAnswer answer);
  void wake();
  void expire();  // what there is, is enough
  // Before it is destroyed: nobody has to wake it any more.
  void leave_purgatories();

 private:
  void look_up();
  void serve();
  void serve_again();
  void abandon();
  void serve_in(std::int64_t delay_us);
  void send(SharePass::Kind kind);
  void look_at_answers();
  bool is_enough() const;
  bool has_time() const { return options_.wait_us > 0 && !is_expired_; }
  bool must_load() const;
  void finish();

  ShardContext& shard_;
  Options options_;
  std::vector<SharePlace> places_;
  std::function<bool()> is_wanted_;
  Done done_;

  std::uint64_t id_ = 0;
  std::vector<SharePass::Visit> visits_;       // by shard; empty while a pass is under way with them
  std::size_t open_ = 0;                       // answers that are awaited
  std::size_t granted_ = 0;                    // of the budget for answers
  std::int64_t taken_ = 0;                     // records, in the last round
  std::optional<std::int64_t> late_since_us_;  // it has gone on loading since its time was up
  ShareClaim claim_;                           // null unless partitions may have it
  bool is_handed_ = false;                     // a partition has claimed the run, and has answered
  bool is_under_way_ = false;                  // a pass is
  bool is_watching_ = false;                   // some purgatory may know of us
  bool is_waiting_ = false;                    // in the purgatories
  bool is_woken_ = false;                      // while it was not waiting
  bool is_expired_ = false;
  Deadlines::Id timer_ = Deadlines::Id::kNone;
};

}  // namespace kontiki::broker
