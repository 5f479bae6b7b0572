// RecordMover: the leader of a partition moves due records, dead letters, results and letters that are sent back to other
// partitions, exactly once. It commits a plan, has the target commit the plan's batch, and commits the plan's end. The next leader repeats the
// open plans, and the target drops repeats. See docs/design/queues.md.
//
// Owned by Queues from the first record to be moved until the lead ends. Used only on its shard.
#pragma once

#include "broker/log/cursor.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/queue/moves/read_ahead.h"
#include "broker/replicas/key_rule.h"
#include "broker/replicas/move_answer.h"
#include "broker/shard/timer.h"
#include "metadata/settings/group_configs.h"
#include "metadata/types.h"
#include "partition/command.h"

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// False if the letters of a group with these settings only point to their records.
bool letters_copy_records(ShardContext& shard, const PartitionHost& host,
                          const metadata::GroupSettings& settings);

class RecordMover : public std::enable_shared_from_this<RecordMover> {
 public:
  RecordMover(ShardContext& shard, PartitionHost& host);
  ~RecordMover();
  RecordMover(const RecordMover&) = delete;
  RecordMover& operator=(const RecordMover&) = delete;

  // Looks for work after so long at the latest, in a task of its own.
  void wake(std::int64_t delay_ms = 0);
  bool has_moves() const { return !moves_.empty(); }
  // No waiting record begins to get a new offset while the result lives.
  std::shared_ptr<void> pause_carrying();
  bool is_carrying();

  // Whether a plan or a cancellation of one of these waiting records is proposed.
  bool is_taking(std::span<const partition::WaitingRecord> records) const;
  // Their cancellation is proposed: no plan may name them.
  void leave_alone(std::span<const partition::WaitingRecord> records);
  // See Queues::redrive.
  using Delivered = std::move_only_function<void(kafka::ErrorCode)>;
  void redrive(partition::MovePlan plan, Delivered done);

 private:
  static constexpr std::size_t kStepBytes = 512u << 10;    // that are read before the shard serves others
  static constexpr std::size_t kScheduledAtOnce = 16'384;  // records
  static constexpr std::int64_t kRetryMs = 100;
  static constexpr std::int64_t kLookMs = 1'000;  // clocks and settings change without notice
  static constexpr std::size_t kCopyGrowsBytes =
      32;  // by its deltas and its header with the due time, at most

  struct Move {
    enum class Stage : std::uint8_t { kRead, kSend, kSending, kEnd };
    partition::MovePlan plan;  // its number is 0 until it is proposed
    Stage stage = Stage::kRead;
    // A plan that is not proposed yet names only the records that fit into so many bytes.
    std::size_t batch_bytes_max = SIZE_MAX;
    LetterSteps steps;
    std::optional<MovedBatch> reading;
    Slice batch;
    std::int64_t retry_us = 0;           // monotonic
    std::uint64_t newest_at_target = 0;  // by its last answer
    Delivered delivered;                 // null unless a request waits for it
  };
  struct Target {
    LogId partition;
    std::size_t batch_bytes_max = 0;
  };

  // record_mover_plans.cc: the choice of records and targets.
  void schedule();
  void keep_jobs_in_place();
  // False if the schedule ends within the batch. `bytes` counts what was looked at.
  bool add_to(partition::ScheduleRecords& schedule, const RecordBatchView& batch, std::size_t& bytes);
  // Reads on from schedule.end. False if nothing was read.
  bool read_on(partition::ScheduleRecords& schedule);
  void begin_due();
  void begin_dead_letters();
  metadata::GroupSettings settings_of(const std::string& group) const;
  void begin_dead_letters(const std::string& group, const share::Window& window);
  // For the dead letters of a group, or without one for due records. None if there is none, or another move has it.
  std::optional<Target> free_target(const std::string& group);
  void warn_of_other_partitions(const metadata::Topic& target);
  std::optional<Target> free_partition_of(const metadata::Topic& topic) const;
  void create_target(const std::string& topic, bool is_for_results);
  bool has_move(std::string_view group) const;  // other than of results
  // Calls visit(first, last, range) for the records of these ranges, until it returns false. It passes over the open children.
  using VisitEnded = std::function<bool(Offset, Offset, const share::Window::Range&)>;
  void visit_movable(const std::string& group, const std::set<Offset>& ranges, const VisitEnded& visit) const;
  bool has_movable(const std::string& group, const std::set<Offset>& ranges) const;
  bool has_move_to(LogId target) const;
  bool has_room_for_letters() const;
  bool is_deleted(LogId partition) const;
  TopicId topic_id() const;  // of the source; zero if the metadata does not have it

  // record_mover_results.cc: the results of a queue.
  void begin_results();
  std::optional<Target> free_results_target();

  // record_mover_carry.cc: records that wait for long move to the end of their own log.
  void begin_carry(std::int64_t now_ms);
  bool is_worth_carrying(std::int64_t after_ms);
  bool is_carry(const partition::MovePlan& plan);

  // record_mover_room.cc: whether the moves may use the reserve of nearly full disks.
  bool frees_room();
  bool would_free_room();

  // record_mover.cc: the steps of a move.
  void step();
  bool advance(Move& move);       // true: it is over
  bool read_records(Move& move);  // true: all are read
  // Returns false if the mover is woken when it may try again.
  bool begin_reading(Move& move);
  // Gives the move the copies that were read ahead. The value is their size.
  std::size_t take_read_ahead(Move& move);
  // False if the partition of its keys is not settled yet, or is busy with another move.
  bool aim_by_keys(Move& move);
  bool settle_key_rule(const Move& move, const intake::KeyPlaces& places);
  bool propose_plan(Move& move);
  void replan(Move& move, LogId target);
  void send(Move& move);
  void answered(Move& move, MoveAnswer answer);
  // None: the mover is woken when it may try again.
  std::optional<Stretch> read_log(Offset from, std::size_t bytes);
  bool propose(const partition::Command& command);
  std::uint64_t next_number();
  void failed(std::string_view why);

  ShardContext& shard_;
  PartitionHost& host_;
  // At most partition::kOpenPlansMax. Invariant: no two have the same target, or the letters of the same group.
  std::list<Move> moves_;
  std::uint64_t last_number_;
  Offset scheduled_end_;               // with what is proposed
  bool has_proposed_keeping_ = false;  // see keep_jobs_in_place()
  Offset carry_below_{0};              // the end of the current round; 0: there is none
  std::int64_t carry_look_us_ = 0;     // monotonic
  std::int64_t carry_again_us_ = 0;    // monotonic; until then a large round must free more
  std::weak_ptr<void> carry_pause_;
  std::string last_group_;                        // whose dead letters began to move; groups take turns
  std::set<partition::WaitingRecord> cancelled_;  // by commands that are under way, which the replica bounds
  ReadAhead read_ahead_;
  KeyRuleOfMoves key_rule_;
  bool frees_room_ = false;
  std::int64_t frees_room_until_us_ = 0;  // monotonic; so long that answer counts
  std::int64_t create_again_us_ = 0;      // monotonic
  std::int64_t next_results_us_ = 0;      // monotonic; until then a few results wait for more
  WakeUp wake_up_{[this] { wake(); }};
  std::int64_t failed_us_ = 0;  // monotonic; when a failure was counted last
  std::int64_t warn_us_ = 0;    // when failures in a row are logged
  bool has_warned_of_keys_ = false;
  Timer timer_;
};

}  // namespace kontiki::broker
