// The opaque bytes of classic members that the coordinator must understand, in groups of protocol type
// "consumer": Kafka's ConsumerProtocolSubscription and ConsumerProtocolAssignment. The bytes come from the
// client and are hostile.
#pragma once

#include "base/slice.h"
#include "group/types.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::group {

// By the topic's name; the numbers of each are sorted, and none is without any.
using NamedPartitions = std::map<std::string, std::vector<std::int32_t>>;

struct Subscription {
  Topics topics = {};
  bool has_user_data = false;
  NamedPartitions owned = {};  // while the member joins; a member with an eager assignor has none
  std::string rack_id = {};
};
std::optional<Subscription> read_subscription(Bytes metadata);  // none: the bytes are not one

struct Assignment {
  NamedPartitions partitions = {};
  bool has_user_data = false;
};
// No bytes at all are an assignment without partitions. None: the bytes are not one.
std::optional<Assignment> read_assignment(Bytes bytes);
Slice write_assignment(const NamedPartitions& partitions);

// Whether the assignor's user data only helps it to assign. Others may carry the application's own facts.
bool is_standard_assignor(std::string_view protocol_name);

// None: the bytes do not begin like a subscription.
std::optional<Topics> subscribed_topics(Bytes metadata);

// Of all members by the protocol that is chosen. None: not known, so any topic may be among them.
std::optional<Topics> subscribed_topics(const Members& members, std::string_view protocol_name);
// Of all members or consumers; likewise.
std::optional<Topics> subscribed_topics(const Group& group);

}  // namespace kontiki::group
