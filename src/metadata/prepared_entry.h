// PreparedEntry: an entry of the metadata's log that is decoded and checked, with the partitions that it creates. One
// shard prepares it, and every shard applies it to its copy of the Cluster. An immutable value.
#pragma once

#include "base/shared_list.h"
#include "metadata/command.h"
#include "metadata/types.h"
#include "model/ids.h"

#include <map>
#include <optional>

namespace kontiki::metadata {

struct PreparedEntry {
  Index index;
  Term term = {};
  std::optional<Command> command = {};  // none for the entries of raft itself
  Error error = Error::kNone;
  // All partitions of each topic that gets some.
  std::map<TopicId, SharedList<PartitionInfo>> partitions = {};
};

}  // namespace kontiki::metadata
