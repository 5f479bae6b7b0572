// JobWaits: the requests that wait for the ends of jobs, in the partitions that one shard leads. It reads only committed state.
// Owned by Queues, and used only on its shard. See docs/design/jobs.md.
#pragma once

#include "broker/shard/timer.h"
#include "kafka/error.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class JobWaits {
 public:
  // It gets the offsets whose jobs have ended or do not exist, in rising order. It runs once, in a task of its own.
  using Done = std::move_only_function<void(kafka::ErrorCode, std::vector<Offset>)>;
  struct Wait {
    // The offsets rise.
    std::vector<Offset> jobs = {};
    std::string watch = {};
    // The deadline is monotonic.
    std::int64_t deadline_ms = 0;
    Done done = nullptr;
  };

  explicit JobWaits(ShardContext& shard) : shard_(shard) {}

  // Requires host.serves(). If the shard has no room for the wait, `done` gets all of its offsets at once.
  void add(const PartitionHost& host, Wait wait);
  // A job of the partition may have ended.
  void changed(LogId partition);
  void lead_ended(LogId partition);

 private:
  struct Line {
    Line(Deadlines& deadlines, std::function<void()> check) : timer(deadlines, std::move(check)) {}

    std::list<Wait> waits;
    std::int64_t rests_until_ms = 0;
    Timer timer;
  };

  std::int64_t now_ms() const;
  void answer(Wait& wait, kafka::ErrorCode error, std::vector<Offset> ended);

  ShardContext& shard_;
  // A line stays until the lead of its partition ends.
  std::unordered_map<LogId, Line> lines_;
  // Invariant: it is the memory of all unanswered waits.
  std::size_t bytes_ = 0;
};

}  // namespace kontiki::broker
