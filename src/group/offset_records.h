// The keys and values of the records of __consumer_offsets, in Kafka's format. Pure functions. See
// docs/format/consumer-offsets.md.
#pragma once

#include "group/assignor.h"
#include "group/types.h"

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::group {

// This key names a group's offset in a partition or, without a topic, the group itself. It owns no text.
struct RecordKey {
  std::string_view group;
  std::string_view topic = {};
  std::int32_t partition = 0;
  friend auto operator<=>(const RecordKey&, const RecordKey&) = default;
};

std::string key_bytes(const RecordKey& key);
std::string offset_value(const Committed& committed);
// Consumers of the newer protocol appear as classic members, since monitoring tools read only those.
std::string group_value(const Group& group, const TopicDirectory& topics);

}  // namespace kontiki::group
