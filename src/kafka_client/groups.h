// Lists and describes groups of all three kinds. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/offsets.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct Group {
  struct Member {
    std::string id;
    std::string client_id;
    std::string host;
    std::vector<TopicPartition> partitions = {};
    std::optional<std::string> instance_id = {};
  };
  std::string name;
  std::string type;  // "classic", "consumer" or "share"
  std::string state;
  std::int32_t coordinator = -1;
  std::vector<Member> members = {};
  GroupOffsets offsets = {};
  std::string protocol_type = {};  // "consumer", "share", "connect" and so on
  std::string protocol = {};       // the assignor

  bool is_share() const { return type == "share"; }
};

// The groups whose names contain `filter`, by name, with their members. A group has no offsets if its coordinator refuses
// them.
Task<std::vector<Group>> list_groups(Client& client, const std::string& filter, bool with_offsets = true);
// With its offsets.
Task<Group> describe_group(Client& client, const std::string& name);
// For a group of any kind that has no members. It makes the group if that does not exist.
Task<> move_offsets(Client& client, const std::string& group, bool is_share, const GroupOffsets& offsets);
Task<> delete_group(Client& client, const std::string& name);

}  // namespace kontiki::kafka_client
