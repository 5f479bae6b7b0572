// ShareLog: the only way of a share group's change into the partition's log. It keeps the state after all proposed changes,
// on which the next decision rests, and answers when a change is applied. See docs/design/queues.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/log/wake_up.h"
#include "broker/queue/sharing/share_request.h"
#include "broker/shard/timer.h"
#include "model/entry.h"
#include "share/leader.h"
#include "share/own_tries.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class ShareLog {
 public:
  static constexpr std::int64_t kRetryMs = 100;  // while nothing can be proposed

  struct Events {
    std::function<void()> deadlines_changed;
    std::function<void()> keys_freed;  // their next jobs may be parked
    std::function<void()> made_anew;   // from the replicated state; see is_astray()
  };
  // Runs once. False: this broker no longer leads, or too many wait.
  using Deferred = std::move_only_function<void(bool may_propose)>;

  ShareLog(ShardContext& shard, PartitionHost& host, Events events);
  // The lead has ended. Every waiting answer and task fails, while the other parts still exist.
  void close();
  // For a callback that may outlive the lead. It expires with close().
  std::weak_ptr<void> lifetime() const { return lifetime_; }

  // ---- the state with all staged and proposed changes ----
  const share::Groups& live() const { return leader_.live(); }
  const share::Window* window(std::string_view group) const { return live().find(group); }  // null: none
  bool has_window(std::string_view group) const { return window(group) != nullptr; }
  share::JobIndex* index(std::string_view group) const { return leader_.index(group); }  // null: none
  // For indexes and deadlines, which are not replicated. A share::Pager also stages its changes there.
  share::Leader& leader() { return leader_; }
  const share::Leader& leader() const { return leader_; }
  share::OwnTries& own_tries() { return own_tries_; }
  const std::deque<Slice>& uncommitted() const { return uncommitted_; }  // the newest batches of the log

  // ---- when to propose ----
  // The replica has refused a staged change. The state is made anew once all proposed changes are applied.
  bool is_astray() const { return is_astray_; }
  bool may_propose() const;
  bool may_decide() const;  // also on further records, which come after all deferred tasks
  // Runs the task as soon as a command may be proposed, in the order of the calls.
  void defer(Deferred task);
  // The task runs before those that are deferred already.
  void defer_first(Deferred task);
  // Nothing is proposed while the TriesReader reads.
  void begin_reading() { ++readings_; }
  void end_reading();
  // While a deletion waits for moves, no job is handed out and none expires. So the moves come to an end.
  bool has_waiting_deletion() const { return has_waiting_deletion_; }
  void set_waiting_deletion(bool waits) { has_waiting_deletion_ = waits; }

  // ---- proposing; only propose() takes a null `done` ----
  void propose(share::Change change, ShareCommitted done = nullptr);
  // A command that carries these changes. They begin no lock and no back-off. Only the first wakes requests.
  void propose(Slice command, std::span<const share::Change> changes, ShareCommitted done = nullptr);
  // Deletes the records below `end`. Nothing else may be proposed until that is applied.
  void propose_deletion(Offset end);
  // The group begins anew at `start`; none: it is forgotten here.
  void reset(const std::string& group, std::optional<Offset> start, ShareCommitted done);

  // For a decision in several steps. The same task must give the sum of its steps to propose_staged() or settle().
  void stage(const share::Change& change) { leader_.proposed(change, now_ms()); }
  bool propose_staged(share::Change change);  // false: it is empty
  // The staged change ends locks or back-offs. One of the waiting requests gets a head start for its records.
  void propose_expired(share::Change change);
  // `done` runs when all that the answer rests on is committed, even if the staged change is empty.
  void settle(share::Change change, ShareCommitted done);
  void when_committed(ShareCommitted done);  // all that is proposed now

  // The index of the next entry. A change with a page is checked to get the index that the page names.
  Index next_index() const;
  Index reserve_index();  // likewise, and the next proposal is checked to get it

  // ---- the partition's log ----
  void appended(const Slice& batch) { uncommitted_.push_back(batch); }
  bool applied(const EntryHeader& header);  // true: waiting requests may get records now
  void wake_at_next_entry() { wakes_at_next_entry_ = true; }

 private:
  struct Proposed {
    share::Change change = {};
    ShareCommitted done = nullptr;
    Index index{0};
    Term term{0};
    bool gives_head_start = false;
  };

  std::int64_t now_ms() const;
  void append_change(share::Change staged, ShareCommitted done);
  void append(Slice command, Proposed proposed);
  bool give_head_start();  // false: no request has got one, so all may be woken now
  void run_deferred();
  void retry();

  ShardContext& shard_;
  PartitionHost& host_;
  const Events events_;
  share::Leader leader_;
  share::OwnTries own_tries_;
  std::int32_t readings_ = 0;
  std::deque<Proposed> proposed_;  // bounded by what the replica lets be uncommitted
  std::deque<Slice> uncommitted_;  // likewise
  std::deque<Deferred> deferred_;  // bounded by kDeferredMax
  std::optional<Index> reserved_;
  bool is_astray_ = false;
  bool is_deleting_ = false;
  bool has_waiting_deletion_ = false;
  bool wakes_at_next_entry_ = false;
  std::shared_ptr<void> lifetime_ = std::make_shared<bool>();
  WakeUp after_apply_{[this] { run_deferred(); }};
  Timer retry_;
  Timer wake_others_;  // ends a head start
};

}  // namespace kontiki::broker
