// QueueRecorder: brings the shards' figures of queues into QueuePeriods, and keeps those in the folder `history`. It never
// flushes, so it holds up no write of a log. A part of the History.
#pragma once

#include "broker/shard/metrics.h"
#include "env/disk.h"
#include "gateway/admin/queue_periods.h"
#include "gateway/calls/call.h"

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace kontiki::gateway {

class QueueRecorder {
 public:
  explicit QueueRecorder(Services& services) : services_(services) {}

  void open(env::Disk& disk, const std::string& data_dir);  // reads the files
  // Waits until the broker is ready, and notes the queues that exist then. All others are new.
  Task<> note_first_queues();
  // The minute before `end_ms` is over. `queues` outlives the Task.
  Task<> end_minute(std::int64_t end_ms, const std::map<std::string, broker::QueueMetrics>& queues);
  // Writes the tries before `end_ms`, so that a kill loses few.
  Task<> save_tries(std::int64_t end_ms);
  Task<> stop();  // writes the minute that is under way
  Task<json::object> report(std::string queue, const HistorySpan& span);

 private:
  // Takes the fresh figures of this queue, or else of all. The value is the queue's id.
  Task<TopicId> collect(std::optional<std::string> queue, std::int64_t time_ms);
  Task<> add_fresh(std::optional<std::string> queue, std::int64_t time_ms, Setter<TopicId> done);
  Task<> save();
  Task<> note_queues(std::int64_t time_ms);
  void begin_if_new(const TopicId& queue, std::int64_t time_ms);

  Services& services_;
  env::Disk* disk_ = nullptr;  // null until open()
  std::string folder_;
  QueuePeriods periods_;
  // The queues that have begun, or existed at the broker's start. None: it was not ready yet.
  std::optional<std::set<TopicId>> known_;
  bool is_saving_ = false;
  bool has_failed_ = false;       // the last save
  std::list<Task<>> collecting_;  // bounded by the requests
  Task<> saving_;
};

}  // namespace kontiki::gateway
