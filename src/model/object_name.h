// The names of the objects in which a tiered topic keeps its records, and the chain that they form. A listing of a
// partition's folder is its manifest. Values, and pure functions. Format: docs/format/object.md.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki {

// The upper half is the epoch of the leader that has made the object, and the lower half is random.
using ObjectId = StrongId<struct ObjectIdTag, std::uint64_t>;
inline constexpr ObjectId kNoObject{0};

ObjectId make_object_id(Term term, std::uint64_t random);

struct ObjectName {
  Offset first;
  // It is above `first`, and no record of the object reaches it.
  Offset end;
  // It is the largest timestamp of the batches, or -1 if none has one.
  std::int64_t newest_ms = -1;
  ObjectId id;
  ObjectId previous;

  // The name within the partition's folder.
  std::string text() const;
  // It accepts only what text() returns for a valid name.
  static std::optional<ObjectName> parse(std::string_view text);
  bool is_valid() const;

  friend bool operator==(const ObjectName&, const ObjectName&) = default;
};

// "TOPIC.TOPIC_ID/" and "TOPIC.TOPIC_ID/PARTITION/", below the bucket's prefix.
std::string topic_folder(std::string_view topic, const TopicId& id);
std::string partition_folder(std::string_view topic, const TopicId& id, std::int32_t partition);

// A whole name below the bucket's prefix.
struct ObjectPath {
  std::string topic;
  TopicId topic_id;
  std::int32_t partition = 0;
  ObjectName name;

  std::string text() const { return partition_folder(topic, topic_id, partition) + name.text(); }
  static std::optional<ObjectPath> parse(std::string_view text);

  friend bool operator==(const ObjectPath&, const ObjectPath&) = default;
};

// The objects of one partition that make up its log, oldest first. The chain ends with the object of the newest leader that
// reaches furthest, among those that begin below `below`. It goes back by the previous ids until one is not listed.
// An object counts only up to the first offset of the next one. Objects may leave offsets out between them.
std::vector<ObjectName> chain_of(std::span<const ObjectName> listed,
                                 Offset below = Offset(std::numeric_limits<std::int64_t>::max()));

}  // namespace kontiki
