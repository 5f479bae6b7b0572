// GroupFields: how members and offsets stand in commands and snapshots alike. A format for base/fields.h, private to group.
#pragma once

#include "base/fields.h"
#include "group/types.h"

#include <algorithm>
#include <functional>
#include <optional>

namespace kontiki::group {

inline bool is_tidy(const Partitions& partitions) {
  return std::ranges::all_of(partitions, [](const auto& topic) {
    const auto& numbers = topic.second;
    return !numbers.empty() && std::ranges::adjacent_find(numbers, std::greater_equal()) == numbers.end();
  });
}

struct GroupFields {
  bool with_classic = false;  // whether Consumer::classic is stored
  std::optional<Index> sent_after =
      {};  // Committed::sent is stored as 0 unless it is above this. None: it is left out

  void fields(auto& io, Is<TopicPartition> auto& self) const { io(self.topic, self.partition); }
  void fields(auto& io, Is<Protocol> auto& self) const { io(self.name, self.metadata); }
  void fields(auto& io, Is<Members> auto& self) const { io.keyed(self, &Member::id); }
  void fields(auto& io, Is<Consumers> auto& self) const { io.keyed(self, &Consumer::id); }
  void fields(auto& io, Is<Member> auto& self) const {
    io(self.id, self.instance_id, self.client_id, self.client_host, self.session_timeout_ms,
       self.rebalance_timeout_ms, self.protocols, self.assignment);
  }
  void fields(auto& io, Is<ClassicJoin> auto& self) const {
    io(self.session_timeout_ms, self.protocols);
    io.require(!self.protocols.empty());
  }
  void fields(auto& io, Is<Consumer> auto& self) const {
    io(self.id, self.instance_id, self.rack_id, self.client_id, self.client_host, self.rebalance_timeout_ms,
       self.topics, self.regex, self.assignor, self.epoch, self.previous_epoch, self.target, self.assigned,
       self.revoking);
    if (with_classic) io(self.classic);
    io.require(is_tidy(self.target) && is_tidy(self.assigned) && is_tidy(self.revoking));
  }
  void fields(auto& io, Is<Committed> auto& self) const {
    io(self.offset, self.leader_epoch, self.metadata, self.commit_ms, self.expire_ms, self.topic_id);
    if (!sent_after) return;
    if constexpr (kIsRead<decltype(self)>)
      io(self.sent);
    else
      io(self.sent > *sent_after ? self.sent : Index(0));
  }
};

}  // namespace kontiki::group
