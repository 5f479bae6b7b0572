// Lists and describes groups of all three kinds. Arguments outlive the Tasks.
#pragma once

#include "remote/offsets.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::remote {

struct Group {
  struct Member {
    std::string id;
    std::string client_id;
    std::string host;
    std::vector<TopicPartition> partitions = {};
  };
  std::string name;
  std::string type;  // "classic", "consumer" or "share"
  std::string state;
  std::int32_t coordinator = -1;
  std::vector<Member> members = {};
  GroupOffsets offsets = {};

  bool is_share() const { return type == "share"; }
};

// The groups whose names contain `filter`, with their offsets and members.
Task<std::vector<Group>> list_groups(Client& client, const std::string& filter);
Task<Group> describe_group(Client& client, const std::string& name);
Task<> delete_group(Client& client, const std::string& name);

}  // namespace kontiki::remote
