// JobIds: a replica's index of the ids in one partition, and the reader that fills it from the log. It reads nothing
// but a probe until it knows that the partition has ids, or somebody asks for one. See docs/design/jobs.md.
//
// Owned by Queues. Used only on the partition's shard.
#pragma once

#include "broker/log/wake_up.h"
#include "broker/shard/timer.h"
#include "broker/shard/waiters.h"
#include "kafka/error.h"
#include "model/entry.h"
#include "model/record_batch.h"
#include "share/id_index.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// The names under which the index has a record. The id points into the record.
struct RecordNames {
  std::optional<std::string_view> id = {};
  std::optional<std::string> origin = {};  // kafka::letter_origin() or kafka::result_origin()
  // This is the value of kafka::kFirstPlaceHeader. It counts as a further origin, and points into the record.
  std::optional<std::string_view> first_place = {};

  bool has_origin(std::string_view name) const { return origin == name || first_place == name; }
  static RecordNames of(const PartitionHost& host, const RecordBatchView::Record& record);
};

class JobIds {
 public:
  // Beyond so many, the index forgets finished jobs although the log still has them.
  static constexpr std::size_t kIdsMax = 64u << 20;

  // Whether each replica keeps the index before anybody asks: in a queue, and in a topic of dead letters or results.
  static bool is_kept_ready(const PartitionHost& host);

  JobIds(ShardContext& shard, PartitionHost& host);
  ~JobIds();
  JobIds(const JobIds&) = delete;
  JobIds& operator=(const JobIds&) = delete;

  void appended(const RecordBatchView& batch);  // the leader has just proposed it
  void applied();
  void lead_ended();  // also after a snapshot has replaced the state
  // Whether the index has all ids and origins below `end`, which is committed. If not, it reads on at full speed.
  bool catch_up(Offset end);
  // Waits until catch_up() holds, or a read has failed. See Waiters.
  void await(Offset end, std::int64_t deadline_us, env::Task task);
  kafka::ErrorCode error() const { return error_; }  // of the last read
  const share::IdIndex& index() const { return index_; }
  void upkeep();  // forgets the jobs that retention has taken

 private:
  struct Unread {
    Offset from;
    Offset end;
  };
  void note_unread(Offset end);
  void start_over_if_log_is_replaced();
  bool has_read(Offset end);
  void step();
  void probe();
  void read();
  std::size_t add(const Entry& entry, const Unread& unread);
  void prune();
  void keep_budget();

  ShardContext& shard_;
  PartitionHost& host_;
  share::IdIndex index_;
  std::deque<Unread> unread_;  // Invariant: rising, and below noted_end_. Bounded by kUnreadMax
  Offset noted_end_{0};        // Invariant: each id below it is in index_ or in unread_
  Offset seen_start_{0};
  Offset seen_committed_{0};  // Invariant: index_ has no offset from here on
  bool is_reading_ = false;
  std::optional<Offset> probe_at_;
  std::optional<Offset> prune_from_;
  Offset wanted_end_{0};  // a request waits for the ids below it
  kafka::ErrorCode error_ = kafka::ErrorCode::kNone;
  bool has_warned_ = false;  // of the budget
  Waiters waiters_;
  Timer timer_;
  WakeUp wake_up_;
};

}  // namespace kontiki::broker
