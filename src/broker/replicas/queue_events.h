// QueueEvents: what the partitions of a shard tell the room of queues, which owns the leader's work for share groups,
// delays and dead letters (queue/queues.h). All calls may come while the partition's log applies, unless they say
// otherwise.
#pragma once

#include "base/slice.h"
#include "kafka/error.h"
#include "model/entry.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

class PartitionHost;
class ShareHost;

class QueueEvents {
 public:
  // The leader has just proposed this batch.
  virtual void appended(PartitionHost& host, const Slice& batch) = 0;
  // True if somebody may get records now that could not before.
  virtual bool applied(PartitionHost& host, const EntryHeader& header) = 0;
  // A share group has begun here or is forgotten, also on a follower.
  virtual void groups_changed(PartitionHost& host) = 0;
  virtual void began_to_serve(PartitionHost& host) = 0;
  // Some entries were applied, or the topic's settings have changed.
  virtual void changed(PartitionHost& host) = 0;
  // This replica's retention has deleted records.
  virtual void log_start_moved(PartitionHost& host) = 0;
  // Once a minute; not while the log applies.
  virtual void upkeep(PartitionHost& host) = 0;
  // Also comes if this broker did not lead.
  virtual void lead_ended(PartitionHost& host) = 0;
  // The replica is about to be destroyed.
  virtual void gone(PartitionHost& host) = 0;

  // Carries out a trim or a purge in a partition that has share groups. See DeletedJobs::delete_below().
  virtual void delete_below(PartitionHost& host, Offset end, std::int64_t deadline_us,
                            std::move_only_function<void(kafka::ErrorCode)> done) = 0;
  // See PartitionHost::share().
  virtual ShareHost* share(PartitionHost& host) = 0;
  virtual ShareHost* share_if_any(const PartitionHost& host) = 0;

 protected:
  ~QueueEvents() = default;
};

}  // namespace kontiki::broker
