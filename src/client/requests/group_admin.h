// The administrative calls on consumer groups and share groups, in the words of our own codec: one request to the coordinator
// of a group (or to every broker, to list them) and its answer. A coordinator that is just changing is asked
// again for a few seconds. Used by the client commands on the command's thread, which it blocks.
#pragma once

#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/terminal/shared.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::client {

inline constexpr std::string_view kShareType = "share";  // the protocol type of share groups

struct GroupMember {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::map<std::string, std::vector<std::int32_t>> assigned;  // by topic
};

struct GroupInfo {
  std::string name;
  std::string state;
  std::string protocol_type;
  std::string protocol;
  BrokerInfo coordinator;
  std::vector<GroupMember> members;
  bool is_share() const { return protocol_type == kShareType; }
  // Members could come between a question and the next command.
  bool is_in_use() const { return !members.empty(); }
};

struct GroupOffset {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = -1;  // the next one to read
  std::string metadata;
  std::int64_t unfinished = -1;  // records from `offset` on; only share groups report it
};

class GroupAdmin {
 public:
  explicit GroupAdmin(Routes& routes) : routes_(routes) {}

  // All groups, by name.
  Outcome<std::vector<GroupInfo>> list();
  // kNotFound if there is no such group.
  Outcome<GroupInfo> describe(const std::string& group);
  // What the group has committed, by topic and partition.
  Outcome<std::vector<GroupOffset>> offsets(const GroupInfo& group);
  // As nobody's member: only a group without members takes it.
  Outcome<void> commit(const GroupInfo& group, const std::vector<GroupOffset>& offsets);
  Outcome<void> remove(const std::string& group);

 private:
  Outcome<void> at_coordinator(const std::string& group, std::string_view verb,
                               const Routes::BrokerAttempt& attempt);

  Routes& routes_;
};

}  // namespace kontiki::client
