// Coordinator: the leader's part of consumer groups (Kafka's classic protocol: JoinGroup, SyncGroup,
// Heartbeat, LeaveGroup; KIP-848: ConsumerGroupHeartbeat; and both: OffsetCommit and the admin calls).
// Volatile: sessions, deadlines and waiting requests are made anew from Groups when this replica becomes the
// leader. docs/design/consumer-groups.md. Owned, beside its Groups, by the broker's host of the raft log;
// used only on its shard. The time that comes with each call is steady (from any start, never back);
// the wall clock's goes into commands and is known by its distance to that.
//
// Every decision becomes a command. The live state is the one after all commands that were proposed; an
// answer that rests on a command waits until it is applied, and so does every later answer about the same
// group. So no client gets an answer that a change of coordinators could take back.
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
#include "group/earlier_deadlines.h"
#include "group/groups.h"
#include "group/live_group.h"
#include "group/requests.h"
#include "model/entry.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::group {

// By the names and defaults of Kafka's settings.
struct Config {
  std::int32_t session_timeout_min_ms = 6'000;            // group.min.session.timeout.ms
  std::int32_t session_timeout_max_ms = 1'800'000;        // group.max.session.timeout.ms
  std::size_t group_size_max = limits::kGroupMembersMax;  // group.max.size
  std::int64_t initial_rebalance_delay_ms = 3'000;        // group.initial.rebalance.delay.ms
  std::int64_t newcomer_timeout_ms = 300'000;  // that a new member may spend in its first join phase
  std::size_t offset_metadata_bytes_max = limits::kGroupOffsetMetadataBytesMax;  // offset.metadata.max.bytes
  std::int64_t offsets_retention_ms = 604'800'000;                               // offsets.retention.minutes
  std::int64_t retention_check_interval_ms = 600'000;  // offsets.retention.check.interval.ms
  // If this is longer than offsets_retention_ms, an offset *lingers* up to this age. It goes earlier if its partition's start
  // has passed it, or if the coordinator needs the room.
  std::int64_t lingering_ms = 0;
};

// The coordinator has decided to delete offsets of a group that nobody uses.
struct OffsetLoss {
  enum class Reason : std::uint8_t { kUnused, kUnusedLong, kPassed, kNoRoom };
  std::string group;
  std::size_t offsets = 0;
  Reason reason = Reason::kUnused;
};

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
  std::int64_t next_deadline_ms() const;  // kNever: none
  void tick(std::int64_t now_ms);
  // Takes the earliest offsets of any of the partitions that take_start_questions() has named.
  void learn_starts(const std::map<TopicPartition, Offset>& starts, std::int64_t now_ms);

  // ---- effects ----
  std::vector<Slice> take_proposals() { return std::exchange(proposals_, {}); }
  std::vector<Answer> take_answers() { return std::exchange(answers_, {}); }
  std::set<TopicPartition> take_start_questions() { return std::exchange(start_questions_, {}); }
  std::vector<OffsetLoss> take_losses() { return std::exchange(losses_, {}); }

 private:
  using Live = std::map<std::string, LiveGroup, std::less<>>;
  using Body = decltype(Answer::body);
  using Ending = std::pair<ProducerId, std::int16_t>;  // with the epoch that ends it
  struct Changes {                                     // to consumers, by their ids
    std::set<std::string> changed = {};
    std::set<std::string> gone = {};
  };
  struct InFlight {
    std::optional<std::string> group;  // none: of all
    Slice payload;
    std::vector<Answer> answers;
    std::size_t offsets = 0;       // that it commits
    std::optional<Ending> ending;  // whose transaction it ends
  };

  // ---- coordinator.cc: the lead, the commands on their way, time ----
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
  void answer(const std::string& group, RequestToken token, Body body);
  void propose(const std::optional<std::string>& group, const Command& command,
               std::vector<Answer> answers = {});
  void wake(const std::string& name, LiveGroup& group, std::int64_t now_ms);
  // After each call: timers, and groups that need no live part any more.
  void settle(const std::string& name);
  void forget(Live::iterator it);

  // ---- expiry.cc: offsets that nobody uses ----
  bool lets_offsets_linger() const { return config_.lingering_ms > config_.offsets_retention_ms; }
  std::int64_t expiry_deadline_ms() const;
  bool is_quiet(const std::string& name, const Group& group) const;
  void expire_offsets(std::int64_t now_ms);
  std::size_t expire(const std::string& name, const Group& group, std::int64_t wall_ms,
                     OffsetLoss::Reason reason);
  void make_room(std::vector<const Groups::Map::value_type*> lingering, std::int64_t wall_ms);
  void ask_for_starts(const std::vector<const Groups::Map::value_type*>& lingering, std::int64_t wall_ms);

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
  Error check_transaction(const CommitRequest::Transaction& transaction) const;

  const Groups& groups_;
  const TopicDirectory& topics_;
  Config config_;
  Prng prng_;

  WallAhead wall_ahead_;
  Term newest_term_;  // that was led
  EarlierDeadlines earlier_;
  std::int64_t next_expiry_ms_ = kNever;
  // It counts only while room is short.
  std::int64_t next_eviction_ms_ = kNever;
  // The next questions for starts begin behind it.
  std::optional<TopicPartition> asked_to_;
  // The rest is empty while not serving.
  std::optional<Term> leader_term_;
  bool serving_ = false;
  Live live_;                   // groups with members, promises or commands on their way
  std::size_t live_bytes_ = 0;  // of them, as of the last settle()
  std::set<std::pair<std::int64_t, std::string>> timers_;  // (wake_ms, group)
  std::deque<InFlight>
      in_flight_;  // proposed or to be, in the order of the log; bounded by check_capacity() and the groups
  std::size_t in_flight_bytes_ = 0;                           // of their payloads
  std::uint64_t first_in_flight_ = 0;                         // number of its front
  std::map<std::string, std::uint64_t, std::less<>> newest_;  // group -> number of its newest in flight
  std::multiset<Ending> ending_;                              // of in_flight_
  std::vector<Slice> proposals_;
  std::vector<Answer> answers_;
  // These are the questions of one round.
  std::set<TopicPartition> start_questions_;
  // Each proposal adds at most one.
  std::vector<OffsetLoss> losses_;
};

}  // namespace kontiki::group
