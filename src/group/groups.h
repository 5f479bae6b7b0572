// Groups: the consumer groups of one coordinator, as every replica of its raft log knows them, as a pure
// state machine: a function of the applied log entries and of nothing else. It holds what must survive a
// coordinator's death; what may be lost with it is the Coordinator's (coordinator.h).
// docs/design/groups.md has the split. Owned by the broker's host of the raft log; used only on
// the group's shard. Copyable.
//
// References into it are valid until the next apply() or restore().
#pragma once

#include "base/bytes_io.h"
#include "base/result.h"
#include "base/saved_state.h"
#include "base/slice.h"
#include "group/command.h"
#include "group/subscription.h"
#include "group/types.h"
#include "model/entry.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::group {

class Groups {
 public:
  using Map = std::map<std::string, Group, std::less<>>;

  // Learns what an entry changes, while the entry is applied. It may not look at the Groups.
  class Watcher {
   public:
    virtual ~Watcher() = default;
    virtual void committed(const std::string& group, const TopicPartition& partition,
                           const Committed& now) = 0;
    virtual void offset_deleted(const std::string& group, const TopicPartition& partition) = 0;
    virtual void members_changed(const std::string& name, const Group& group) = 0;
    virtual void group_deleted(const std::string& group) = 0;  // after its offsets
  };

  // The next entry of the log, without gaps (a violation is a programmer's error). A command that this
  // program does not understand ends the process (Reason::kDataMismatch): to skip what others apply is to
  // diverge.
  void apply(const Entry& entry, Watcher* watcher = nullptr);

  // ---- queries ----
  Index applied() const { return applied_; }
  Term started_term() const { return started_term_; }  // of the last term-start entry
  const Map& all() const { return groups_; }           // by name
  const Group* find(std::string_view name) const;
  // Of all groups with their names, as Group::bytes(), and of what is staged.
  std::size_t bytes() const { return bytes_; }
  const Participation& transactions() const { return transactions_; }
  // The group's partitions for which open transactions may still commit an offset.
  std::set<TopicPartition> staged(std::string_view group) const;
  // Whether Expire would remove anything.
  bool has_expired(const Group& group, std::int64_t now_ms, std::int64_t retention_ms) const;
  // The offsets that it would remove.
  std::vector<const Offsets::value_type*> expired(const Group& group, std::int64_t now_ms,
                                                  std::int64_t retention_ms) const;
  // The topics that offsets are committed for, by name and id (zero: not known): for a new leader to find
  // those that were deleted while nobody led. Walks over all offsets.
  std::set<std::pair<std::string, TopicId>> topics() const;

  // ---- snapshot ----
  // The whole state, with a version and a CRC. Format: docs/format/group-snapshot.md.
  Slice snapshot() const;
  // Replaces the whole state; on an error nothing is changed.
  Result<void, RestoreError> restore(Bytes snapshot);

  friend bool operator==(const Groups&, const Groups&) = default;

 private:
  void execute(BeginGeneration&& command);
  void execute(Assign&& command);
  void execute(ReplaceMember&& command);
  void execute(CommitOffsets&& command);
  void execute(DeleteOffsets&& command);
  void execute(DeleteGroup&& command);
  void execute(DeleteTopicOffsets&& command);
  void execute(Expire&& command);
  void execute(StageOffsets&& command);
  void execute(TellTransaction&& command);
  void execute(ChangeConsumers&& command) { change(std::move(command), kConsumerProtocolType); }
  void execute(ChangeShareMembers&& command) { change(std::move(command.change), kShareProtocolType); }
  void execute(ChangeMixedConsumers&& command) { execute(std::move(command.change)); }
  void execute(BecomeClassic&& command);
  void change(ChangeConsumers&& command, std::string_view protocol_type);
  Group* find_for_change(std::string_view name);
  Group& find_or_create(const std::string& name);
  void has_one_more(const std::string& topic);
  void has_one_less(const std::string& topic);
  void erase(Map::iterator group);
  Offsets::iterator erase(const std::string& name, Group& group, Offsets::iterator offset);
  void members_changed(const std::string& name, const Group& group);
  void commit(const std::string& name, Group& group, const TopicPartition& partition, Committed&& committed);
  bool read_state(ByteReader& in, std::uint16_t version);
  bool read_transactions(ByteReader& in, std::uint16_t version);

  Index applied_;
  Term started_term_;
  Map groups_;
  Participation transactions_;
  // Offsets that open transactions will commit, by the group's name.
  using Staged = std::map<std::string, Offsets, std::less<>>;
  std::map<ProducerId, Staged> staged_;
  std::size_t bytes_ = 0;  // Invariant: the sum over groups_ and staged_.
  // The offsets of each topic in all groups, counted; none is 0. Most topics that are deleted have none, and
  // to look for them in each group takes long.
  std::unordered_map<std::string, std::size_t> offsets_of_;
  Watcher* watcher_ = nullptr;  // Invariant: null outside of apply().
};

}  // namespace kontiki::group
