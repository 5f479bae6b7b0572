// OffsetTopic: the groups of one coordinator as a partition of __consumer_offsets. Nothing of it is stored. While the
// leader has a reader, the topic is *open*: an OffsetLog then holds the current state, and each change since.
// Every replica also remembers its latest deletions, since the state does not show them to a reader that comes from
// another leader. Pure. Owned by the broker's host of the coordinator, used on its shard. See docs/design/groups.md.
#pragma once

#include "group/groups.h"
#include "group/offset_log.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::group {

class OffsetTopic final : private Groups::Watcher {
 public:
  static constexpr std::size_t kDeletionBytesMax = 256u << 10;  // beyond it, the oldest are forgotten
  static constexpr std::int64_t kTombstoneMs = 86'400'000;      // Kafka's delete.retention.ms

  // Both outlive the topic.
  OffsetTopic(Groups& groups, const TopicDirectory& topics) : groups_(groups), topics_(topics) {}

  // Applies the entry to the groups.
  void apply(const Entry& entry, std::int64_t wall_ms);
  // A snapshot has replaced the groups. Closes the topic.
  void restored();
  void drop_old_tombstones(std::int64_t wall_ms);

  // The log begins with the remembered deletions. Its offsets lie above those of every log that any replica has opened
  // at an earlier entry. Requires that the topic is closed.
  void open();
  // Appends about so many records of the current state. Requires is_loading().
  void load(std::size_t records, std::int64_t wall_ms);
  void close();
  bool is_loading() const { return next_to_load_.has_value(); }
  const OffsetLog* log() const { return log_.get(); }  // null while the topic is closed
  // Whether a reader that goes on at this offset may lack a tombstone. Requires that the topic is open.
  bool may_lack_tombstones(Offset from) const;

 private:
  struct Key {
    std::string group;
    TopicPartition partition = {"", 0};  // without a topic: the group itself

    RecordKey view() const { return {group, partition.topic, partition.partition}; }
  };
  struct Deletion {
    Key key;
    Offset place;  // present_place() at its entry
    std::int64_t time_ms = 0;

    std::size_t bytes() const { return sizeof(Deletion) + key.group.size() + key.partition.topic.size(); }
  };

  // Groups::Watcher
  void committed(const std::string& group, const TopicPartition& partition, const Committed& now) override;
  void offset_deleted(const std::string& group, const TopicPartition& partition) override;
  void members_changed(const std::string& name, const Group& group) override;
  void group_deleted(const std::string& group) override;

  Offset present_place() const;
  bool exists(const Key& key) const;
  void append_group(const std::string& name, const Group& group);
  void deleted(Key key);
  void forget_oldest_deletion();

  Groups& groups_;
  const TopicDirectory& topics_;

  std::int64_t wall_ms_ = 0;  // of the call under way
  std::deque<Deletion> deletions_;
  std::size_t deletion_bytes_ = 0;           // Invariant: the sum over deletions_.
  Offset deletions_known_from_ = Offset(0);  // deletions_ has all whose place is above this
  std::unique_ptr<OffsetLog> log_;
  std::optional<Key> next_to_load_;  // Invariant: none without a log.
};

}  // namespace kontiki::group
