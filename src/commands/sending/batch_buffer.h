// BatchBuffer: all that the two threads of our own sender share. The command's thread writes each record straight into a
// batch of its partition. The batch grows until the BatchStream takes it, so a slow link gets larger batches.
// Owned by the Sender, which bounds the records that have no outcome yet.
#pragma once

#include "env/clock.h"
#include "kafka_client/produce/producer.h"
#include "records/record_view.h"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {

using kafka_client::PackedBatch, kafka_client::SettledBatch;

struct StreamCondition {
  bool is_broken = false;  // no later record can succeed
  bool was_throttled = false;
  std::string refused_login = {};  // the reason, while a broker refuses it
  friend bool operator==(const StreamCondition&, const StreamCondition&) = default;
};

class BatchBuffer {
 public:
  // `wake` runs on the command's thread when the stream has to call take().
  BatchBuffer(const env::Clock& clock, std::int64_t linger_us, std::function<void()> wake,
              std::size_t batch_bytes_max);

  // ---- the command's thread
  // Returns the record's content_bytes.
  std::size_t add(const records::RecordView& record);
  // The batches so far wait for no more records.
  void end_lingering();
  // Waits at most so long for the first outcome. It also updates `condition`.
  std::vector<SettledBatch> take_outcomes(std::chrono::milliseconds patience, StreamCondition& condition);

  // ---- the stream's thread
  struct Taken {
    std::vector<std::pair<std::int32_t, PackedBatch>> batches = {};  // with their partitions
    bool lingers = false;  // another batch does. The stream must call take() again after the linger time
  };
  // Takes the oldest batch of each wanted partition, if that is full or has lingered.
  Taken take(const std::function<bool(std::int32_t partition)>& is_wanted);
  void report(std::vector<SettledBatch> outcomes, const StreamCondition& condition);
  // Records without a partition go to its partitions in turn. The first call comes before add().
  void spread_over(kafka_client::TopicRef topic);

 private:
  struct Partition {
    std::deque<PackedBatch> batches;  // only the last one grows
    std::size_t latest_bytes = 0;     // of the newest batch; the next one gets as much memory
  };
  std::int32_t partition_in_turn(std::int64_t now_us, std::size_t bytes);

  const env::Clock& clock_;
  const std::int64_t linger_us_;
  const std::function<void()> wake_;
  const std::size_t batch_bytes_max_;
  std::atomic<bool> has_report_ = false;  // saves a lock for each record

  std::mutex mutex_;  // guards what is below
  std::condition_variable reported_;
  std::deque<Partition> partitions_;  // by number
  bool is_watched_ = false;           // the stream will call take() within the linger time
  bool is_flushed_ = false;           // since the last add()
  kafka_client::TopicRef topic_;
  std::size_t turn_;
  std::optional<std::int32_t> partition_of_turn_;
  std::int64_t turn_since_us_ = 0;
  std::size_t turn_bytes_ = 0;
  std::vector<SettledBatch> outcomes_;
  StreamCondition condition_;
};

}  // namespace kontiki::commands
