// Coordinator: the leader's part of consumer groups (Kafka's classic protocol: JoinGroup, SyncGroup,
// Heartbeat, LeaveGroup; KIP-848: ConsumerGroupHeartbeat; and both: OffsetCommit and the admin calls).
// Volatile: sessions, deadlines and waiting requests are made anew from Groups when this replica becomes the
// leader. docs/design/groups.md. Owned, beside its Groups, by the broker's host of the raft log;
// used only on its shard. The time that comes with each call is steady (from any start, never back);
// the wall clock's goes into commands and is known by its distance to that.
//
// Every decision becomes a command. The live state is the one after all commands that were proposed; an
// answer that rests on a command waits until it is applied, and so does every later answer about the same
// group. So no client gets an answer that a change of coordinators could take back.
// The CommandQueue keeps that order. This class decides about members. The OffsetKeeper and the OffsetExpiry
// decide about offsets.
//
// The host's part, before any call set_wall_ahead(), and after it:
//   for (Slice& command : coordinator.take_proposals()) propose it, in order
//       it cannot now: keep it, and those after it, and try again; not the leader any more: step_down()
//   for (Answer& answer : coordinator.take_answers()) send it
//   wake up at next_deadline_ms() and call tick()
// and for each entry, on every replica: groups.apply(entry); coordinator.applied(entry, now_ms). Queries look
// at once, offsets() at what is applied: the host makes sure before (read index) that it still leads, and
// that what was decided is applied (await_commands).
#pragma once

#include "base/limits.h"
#include "base/prng.h"
#include "base/result.h"
#include "base/settled_clock.h"
#include "group/assignor.h"
#include "group/command.h"
#include "group/command_queue.h"
#include "group/config.h"
#include "group/earlier_deadlines.h"
#include "group/groups.h"
#include "group/live_group.h"
#include "group/offset_expiry.h"
#include "group/offset_keeper.h"
#include "group/requests.h"
#include "model/entry.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::group {

class Coordinator {
 public:
  Coordinator(const Groups& groups, const TopicDirectory& topics, const Config& config, Prng prng)
      : groups_(groups), topics_(topics), config_(config), prng_(prng) {}
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // ---- the lead ----
  // Serves as soon as the entry that opens the term is applied: only then is the applied state the whole log.
  // A term that was led and given up is not led again.
  void become_leader(Term term, std::int64_t now_ms);
  // Answers kNotCoordinator to all that wait.
  void step_down();
  bool is_serving() const { return serving_; }
  void applied(const Entry& entry, std::int64_t now_ms);

  // ---- requests; each token is answered once, now or later ----
  void join(RequestToken token, const JoinRequest& request, std::int64_t now_ms);
  void sync(RequestToken token, const SyncRequest& request, std::int64_t now_ms);
  void heartbeat(RequestToken token, const Caller& caller, std::int64_t now_ms);
  void heartbeat(RequestToken token, const ConsumerRequest& request, std::int64_t now_ms);
  void share_heartbeat(RequestToken token, const ShareRequest& request, std::int64_t now_ms);
  void leave(RequestToken token, const LeaveRequest& request, std::int64_t now_ms);
  void commit_offsets(RequestToken token, const CommitRequest& request, std::int64_t now_ms);
  void delete_offsets(RequestToken token, const DeleteOffsetsRequest& request, std::int64_t now_ms);
  void delete_group(RequestToken token, const std::string& group, std::int64_t now_ms);
  // Whether this is a share group without members, whose partitions may begin anew. If it is none yet, and
  // `creates`: it is now.
  void free_share_group(RequestToken token, const std::string& group, bool creates, std::int64_t now_ms);
  // A transaction in which offsets are committed has begun or ended. kCoordinatorNotAvailable: not yet.
  void tell(RequestToken token, const TransactionEvent& event);
  // A topic was deleted; without an answer, and without effect where this replica does not lead.
  void delete_topic_offsets(const std::string& topic, const TopicId& id);

  // Answered once all that was decided about the groups so far is applied: for who is about to ask for
  // offsets().
  void await_commands(RequestToken token, std::span<const std::string> groups);

  // ---- queries ----
  // For OffsetFetch: a partition that is not there has no commit, which is no error. Null: no such group.
  Result<const Offsets*, Error> offsets(std::string_view group) const;
  // Of a consumer that asks for offsets: kNone if it is in that epoch, or there are no consumers in the
  // group.
  Error check_epoch(std::string_view group, std::string_view member_id, std::int32_t epoch) const;
  GroupDescription describe(std::string_view group) const;
  // Of those states, or all; by name.
  Result<std::vector<GroupListing>, Error> list(std::span<const State> states) const;

  // ---- time ----
  // By how much the wall clock is ahead of now_ms just now; it may jump.
  void set_wall_ahead(const WallAhead& ahead) { wall_ahead_ = ahead; }
  void set_offsets_retention(const Config& from) {
    config_.offsets_retention_ms = from.offsets_retention_ms;
    config_.lingering_ms = from.lingering_ms;
  }
  std::int64_t next_deadline_ms() const;  // kNever: none
  void tick(std::int64_t now_ms);
  // Takes the earliest offsets of any of the partitions that take_start_questions() has named.
  void learn_starts(const std::map<TopicPartition, Offset>& starts, std::int64_t now_ms);

  // ---- effects ----
  std::vector<Slice> take_proposals() { return commands_.take_proposals(); }
  std::vector<Answer> take_answers() { return commands_.take_answers(); }
  std::set<TopicPartition> take_start_questions() { return expiry_.take_start_questions(); }
  std::vector<OffsetLoss> take_losses() { return expiry_.take_losses(); }

 private:
  struct Changes {  // to consumers, by their ids
    std::set<std::string> changed = {};
    std::set<std::string> gone = {};
  };

  // ---- coordinator.cc: the lead, the live groups, time ----
  Error check_serving() const;
  Error check_capacity() const;  // and that too many commands are not on their way
  // How many bytes may still be added, by newcomers and commits or by members that are in.
  std::size_t room() const;
  std::size_t room_for_members() const;
  void start_serving(std::int64_t now_ms);
  std::int64_t session_ms(const std::string& name, const LiveGroup& group, const Consumer& consumer) const;
  // Whether an earlier leader has assigned by newer metadata than this broker has yet.
  bool lacks_topics(const LiveGroup& group) const { return topics_.version() < group.topics_version; }
  LiveGroup* find(const std::string& group);
  LiveGroup* find_or_create(const std::string& group);  // null: there are too many
  void wake(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  // After each call: timers, and groups that need no live part any more.
  void settle(const std::string& name);
  void forget(LiveGroups::iterator it);

  // ---- rebalance.cc: the join phase, from either side ----
  void prepare_rebalance(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  void maybe_complete_join(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  void join_deadline_passed(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  void complete_join(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  void remove_member(const std::string& name, LiveGroup& group, const std::string& member_id, Error told);
  void members_removed(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  void answer_waiting(const std::string& name, LiveMember& live, Error error);

  // ---- join.cc ----
  Error check_join(const JoinRequest& request) const;
  static std::string member_of(const LiveGroup& group, const JoinRequest& request);
  bool has_room(const LiveGroup& group, const JoinRequest& request) const;
  void turn_away(RequestToken token, const JoinRequest& request, LiveGroup& group, std::int64_t now_ms);
  void join_as_newcomer(RequestToken token, const JoinRequest& request, LiveGroup& group,
                        std::int64_t now_ms);
  std::string new_member_id(const JoinRequest& request);
  void promise(RequestToken token, const JoinRequest& request, LiveGroup& group, const std::string& member_id,
               std::int64_t now_ms);
  void join_again(RequestToken token, const JoinRequest& request, LiveGroup& group, std::int64_t now_ms);
  void join_in_place_of(RequestToken token, const JoinRequest& request, LiveGroup& group,
                        const std::string& member_id, std::int64_t now_ms);
  void add_member(RequestToken token, const JoinRequest& request, LiveGroup& group,
                  const std::string& member_id, std::int64_t now_ms);
  void rebalance_with(RequestToken token, const JoinRequest& request, LiveGroup& group, LiveMember& live,
                      std::int64_t now_ms);

  // ---- members.cc ----
  void assign(const std::string& name, LiveGroup& group, const SyncRequest& request, std::int64_t now_ms);
  static Result<std::string, Error> leaver_of(LiveGroup& group, const LeaveRequest::Leaver& leaver);

  // ---- consumers.cc ----
  static Result<std::string, Error> consumer_of(const LiveGroup& group, const ConsumerRequest& request);
  Error advance(RequestToken token, const ConsumerRequest& request, LiveGroup& group,
                const std::string& known, std::int64_t now_ms);
  Changes take_in(const std::string& name, LiveGroup& group, const Consumer& before, Consumer next,
                  const std::optional<Partitions>& owned, std::int64_t now_ms);
  void conclude(const std::string& name, LiveGroup& group, Changes changes, Answer reply,
                std::int64_t now_ms);
  bool has_room(const LiveGroup& group, std::size_t bytes, std::size_t before) const;
  std::set<std::string> retarget(LiveGroup& group, bool has_others);
  void remove_consumers(const std::string& name, LiveGroup& group, std::set<std::string> gone,
                        std::int64_t now_ms);
  void propose_change(const std::string& name, LiveGroup& group, Changes changes, std::int64_t now_ms);

  // ---- classic_consumers.cc: classic members in a group of consumers ----
  Result<std::string, Error> classic_consumer_of(const LiveGroup& group, const JoinRequest& request) const;
  Error join_consumers(RequestToken token, const JoinRequest& request, LiveGroup& group, std::int64_t now_ms);
  SyncAnswer sync_consumer(const SyncRequest& request, LiveGroup& group, std::int64_t now_ms);
  Error classic_heartbeat(const Caller& caller, LiveGroup& group, std::int64_t now_ms);

  // ---- migration.cc: from one protocol to the other ----
  std::optional<ConsumerAnswer> upgrade(const ConsumerRequest& request, LiveGroup& group,
                                        std::int64_t now_ms);
  bool downgrade(const std::string& name, LiveGroup& group, std::int64_t now_ms);

  // ---- share_members.cc ----
  Error advance(RequestToken token, const ShareRequest& request, LiveGroup& group, std::int64_t now_ms);

  // ---- offsets.cc ----
  Error check_commit(const LiveGroup* group, const CommitRequest& request) const;

  const Groups& groups_;
  const TopicDirectory& topics_;
  Config config_;
  Prng prng_;

  WallAhead wall_ahead_;
  Term newest_term_;  // that was led
  EarlierDeadlines earlier_;
  // The rest is empty while not serving.
  std::optional<Term> leader_term_;
  bool serving_ = false;
  LiveGroups live_;             // groups with members, promises or commands on their way
  std::size_t live_bytes_ = 0;  // of them, as of the last settle()
  std::set<std::pair<std::int64_t, std::string>> timers_;  // (wake_ms, group)
  CommandQueue commands_;

  OffsetKeeper keeper_{groups_, topics_, config_, commands_};
  OffsetExpiry expiry_{groups_, live_, config_, commands_};
};

}  // namespace kontiki::group
