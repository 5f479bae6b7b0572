// ReplicaWork: the replicas that a shard is yet to start or to delete, because their topics came or went. It
// takes a few at a time, and heartbeats, requests and all other groups run in between: a topic may have a
// hundred thousand partitions. Topics take turns, so that a small one does not wait for a large one.
//
// Owned by the ShardBroker, used only on its shard.
#pragma once

#include "base/queue.h"
#include "env/executor.h"
#include "metadata/cluster.h"
#include "metadata/settings/topic_configs.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class ReplicaWork {
 public:
  // Starts the replica of a partition of this shard, if there should be one here and is none. kNew: its group
  // elects its first leader.
  enum class Started : std::uint8_t { kNothing, kKnown, kNew };
  using Ensure =
      std::function<Started(const metadata::Topic&, std::int32_t partition, const metadata::TopicSettings&)>;
  using Remove = std::function<void(LogId)>;

  ReplicaWork(ShardContext& shard, Ensure ensure_one, Remove remove_one)
      : shard_(shard), ensure_(std::move(ensure_one)), remove_(std::move(remove_one)) {}

  // Those of the topic's partitions that are missing here. The first few at once.
  void start(const TopicId& topic);
  void remove(std::vector<LogId> log_ids);
  // `done` when all of that is done, perhaps before this returns.
  void when_done(env::Task done);

 private:
  struct Job {
    TopicId topic;
    std::size_t next = 0;        // partition to look at
    std::vector<LogId> log_ids;  // to be removed; otherwise the topic's are started
  };
  void begin(Job job);
  // False while something is left of it.
  bool is_done_with(Job& job);
  bool start_some(Job& job);
  bool remove_some(std::vector<LogId>& log_ids);
  void go_on();
  bool is_crowded();
  void later(std::int64_t delay_us);

  ShardContext& shard_;
  const Ensure ensure_;
  const Remove remove_;
  Queue<Job> jobs_;              // not done yet; while there are any, go_on() will run
  std::size_t left_ = 0;         // replicas for which there is time in the running task
  bool is_time_given_ = false;   // for the running task
  std::vector<env::Task> done_;  // wait for the end
  // New groups that had no leader at the last look, and until when that counts.
  std::vector<std::pair<LogId, std::int64_t>> electing_;
};

}  // namespace kontiki::broker
