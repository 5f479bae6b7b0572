// The offsets of partitions and of groups. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/list_offsets.h"
#include "kafka_client/client.h"
#include "model/offset_gaps.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

enum class Isolation : std::int8_t { kUncommitted = 0, kCommitted = 1 };

// In place of a time.
inline constexpr std::int64_t kEnd = -1;  // the high watermark, or with kCommitted the first open transaction
inline constexpr std::int64_t kBeginning = -2;

// -1 if it is not there.
inline std::int64_t offset_in(const Offsets& offsets, const TopicPartition& partition) {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? -1 : found->second;
}

// The first offset at or after a time, or the end if there is none.
Task<Offsets> offsets_at(Client& client, const std::vector<TopicPartition>& partitions, std::int64_t time_ms,
                         Isolation isolation = Isolation::kCommitted);
// Asks once, and leaves out the partitions whose leader gives no offset. It gives -1 if all records are older than the time.
Task<Offsets> known_offsets_at(Client& client, const std::vector<TopicPartition>& partitions,
                               std::int64_t time_ms, Isolation isolation = Isolation::kCommitted);
// The same for the ends, with the gaps before them.
struct LogEnds {
  Offsets offsets;
  std::map<TopicPartition, OffsetGaps> gaps;  // of the partitions that have any

  const OffsetGaps& gaps_of(const TopicPartition& partition) const;
  // Up to the end; -1 if `from` or the end is not known.
  std::int64_t messages_from(const TopicPartition& partition, std::int64_t from) const;
};
Task<LogEnds> known_ends(Client& client, const std::vector<TopicPartition>& partitions,
                         Isolation isolation = Isolation::kCommitted);
// Asks until it has all committed ends, as offsets_at() does.
Task<LogEnds> ends_with_gaps(Client& client, const std::vector<TopicPartition>& partitions);
OffsetGaps gaps_in(const kafka::ListOffsetsResponse::Partition& answer);
// The step of all three: asks all leaders at once for the partitions that `into` lacks, and fails if one is still missing.
Task<> complete_offsets(Client& client, const std::vector<TopicPartition>& partitions, std::int64_t time_ms,
                        Isolation isolation, Offsets& into);
// Deletes the records before each offset, in one topic.
Task<> delete_records(Client& client, const Offsets& ends, std::string_view action);
// The bytes of each partition on a broker. Empty if the broker does not answer, or the user may not describe the cluster.
Task<Offsets> sizes_on(Client& client, std::int32_t node, std::vector<TopicPartition> partitions);

struct Committed {
  std::int64_t offset = -1;
  std::string metadata = {};
  std::int64_t lag = -1;  // of share groups only
};
using GroupOffsets = std::map<TopicPartition, Committed>;

// The groups have one coordinator. Groups that it refuses are left out.
Task<std::map<std::string, GroupOffsets>> offsets_of_groups(Client& client, std::int32_t coordinator,
                                                            const std::vector<std::string>& groups,
                                                            bool are_share_groups);
Task<GroupOffsets> offsets_of_group(Client& client, const std::string& group, bool is_share_group);

struct Member {
  std::string id = {};
  std::int32_t epoch = -1;  // -1: the caller is no member
  bool is_mirror = false;
};
Task<> commit(Client& client, const std::string& group, const Member& member, const GroupOffsets& offsets);
// Makes the group if it does not exist. It must have no members.
Task<> set_share_offsets(Client& client, const std::string& group, const GroupOffsets& offsets);

// The entry of a request's topics for `name`, given that partitions come topic by topic.
template <class Topic, class Name>
Topic& entry_for(std::vector<Topic>& topics, Name Topic::* field, const std::string& name) {
  if (topics.empty() || topics.back().*field != name) topics.emplace_back().*field = name;
  return topics.back();
}

}  // namespace kontiki::kafka_client
