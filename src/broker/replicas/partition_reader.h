// PartitionReader: the reading side of one partition on this broker: Fetch, ListOffsets and OffsetForLeaderEpoch, and
// the requests that wait for records. It changes neither the log nor the partition's state. The leader answers:
// check_leader() and serves() decide that. A follower answers only fetch_as_follower().
//
// Owned by the PartitionHost, used on its shard.
#pragma once

#include "base/lazy.h"
#include "broker/log/cursor.h"
#include "broker/log/time_lookup.h"
#include "broker/replicas/partition_context.h"
#include "broker/replicas/purgatory.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/offset_for_leader_epoch.h"
#include "partition/partition.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace kontiki::broker {

struct RackNotes;

// One partition of a fetch, read.
struct FetchAnswer {
  kafka::FetchResponse::Partition data;  // without its records
  std::vector<Slice> batches;
  // See api/records/gap_endings.h.
  Slice gap_marker;
  partition::Transactions::Named named;  // in data.aborted_transactions
  std::size_t bytes = 0;                 // of all batches
  Offset next = kNoOffset;               // where the next step begins
  std::size_t skipped_bytes = 0;         // of what was read and has no records left
  bool more = false;                     // there is more to be read there
  bool too_large = false;                // a batch was read that did not fit
  bool undecided = false;                // the leader does not know yet what there is, and wakes who waits
  bool asks_follower = false;            // undecided, until a follower has said whether it takes the consumer
  bool from_follower = false;
  bool redirects = false;            // the consumer has to get data.preferred_read_replica at once
  std::optional<ReadPlace> pending;  // only the disk has the next records
  // The next records are on their way from the bucket. The partition wakes its fetches when they come.
  bool is_downloading = false;
};

class PartitionReader {
 public:
  explicit PartitionReader(const PartitionContext& host) : host_(host) {}

  PartitionLog partition_log() const { return {shard(), host_.name(), replica(), state(), notes_}; }
  Offset log_start() const { return partition_log().start(); }

  // Reads about `step_bytes`, since the shard has others to serve, and at most `bytes_max`; one batch more
  // than either if `whole_first` and not even one fits.
  struct FetchLimits {
    std::size_t step_bytes = 0;
    std::size_t bytes_max = 0;
    bool whole_first = false;
  };
  FetchAnswer fetch(const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                    const FetchLimits& limits);
  // This replica follows, and its leader counts it as in sync.
  bool can_serve_as_follower() const;
  // Reads the records that this follower has applied. Requires can_serve_as_follower(). None: only the leader can
  // answer, so there is never an error.
  std::optional<FetchAnswer> fetch_as_follower(const kafka::FetchRequest::Partition& want,
                                               std::int8_t isolation_level, const FetchLimits& limits);
  // The reader forgets them when the leader changes, and after a minute without use.
  RackNotes& rack_notes();
  // Tells consumers that read only what is committed what to leave out of the answer's batches from there on.
  void name_aborted(FetchAnswer& answer, std::size_t from) const;
  // Counts the changes that wake fetches. A fetch that saw another number has missed one.
  std::uint64_t changes() const { return changes_; }
  Purgatory& purgatory() { return purgatory_.edit(); }

  // A lookup by time may be pending. Then the caller awaits that place, and calls again with the same `search`.
  struct OffsetSearch {
    std::optional<TimeLookup> lookup = {};
    std::optional<ReadPlace> pending = {};
  };
  kafka::ListOffsetsResponse::Partition list_offsets(const kafka::ListOffsetsRequest::Partition& want,
                                                     std::int16_t version, std::int8_t isolation_level,
                                                     OffsetSearch& search);
  // `done` once, perhaps before this returns: when it is sure that this broker leads, or does not.
  using EndOfEpochDone = std::move_only_function<void(const kafka::OffsetForLeaderEpochResponse::Partition&)>;
  void end_of_epoch(const kafka::OffsetForLeaderEpochRequest::Partition& want, EndOfEpochDone done);

  // There is more to read, or the answer has changed: the requests that wait look again.
  void wake();
  // Wakes one waiting request, which it picks at random. False: fewer than two wait, and it has woken none.
  bool wake_one_of_several();
  // The reader forgets the results that it has from the time of another leader.
  void role_changed();
  // Gives back memory that is not in use.
  void upkeep();

 private:
  static constexpr std::size_t kAstrayMax = 64;
  static constexpr std::int64_t kSureUs = 1'000'000;  // for so long a confirmed lead counts
  // What only few partitions have at a time.
  struct Rare {
    // Offsets that were asked for and are not this log's; when the lead was confirmed since.
    std::map<Offset, std::optional<std::int64_t>> astray;
    std::shared_ptr<RackNotes> rack_notes;
  };

  const partition::Partition& state() const { return host_.partition(); }
  ShardContext& shard() const { return host_.shard(); }
  multiraft::Replica* replica() const { return host_.replica(); }
  bool serves() const { return host_.serves(); }
  Rare& rare();
  // kNone if this is the leader and the client's idea of its epoch is right.
  kafka::ErrorCode check_leader(std::int32_t current_leader_epoch) const;
  bool is_surely_astray(Offset offset);
  bool diverges(const kafka::FetchRequest::Partition& want) const;
  void tell_watermarks(std::int8_t isolation_level, kafka::FetchResponse::Partition& data) const;
  void read(const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
            const FetchLimits& limits, FetchAnswer& answer) const;

  const PartitionContext& host_;
  Lazy<Purgatory> purgatory_;
  mutable Lazy<ReadNotes> notes_;  // reading changes them
  std::unique_ptr<Rare> rare_;     // usually null
  std::uint32_t changes_ = 0;
};

}  // namespace kontiki::broker
