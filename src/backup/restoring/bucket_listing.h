// The objects of tiered topics in a bucket, as a listing shows them (docs/format/object.md). The functions block.
#pragma once

#include "backup/files/shared.h"
#include "bucket/bucket.h"
#include "model/object_name.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::backup {

struct TopicFolder {
  std::string topic;
  Uuid id;
};
// A topic that was made anew, or restored, has several.
Outcome<std::vector<TopicFolder>> list_topic_folders(bucket::Bucket& bucket);

struct StoredObject {
  ObjectName name;
  // It is relative to the bucket's prefix.
  std::string path;
  std::uint64_t bytes = 0;
  // Its batches count only below this offset.
  std::int64_t below = 0;
  // No object has the offsets from here to its first one, although one should. It is -1 if nothing is missing.
  std::int64_t missing_from = -1;
  // It is no part of the chain. A way back has skipped its last offsets, so its messages still have a place of their own.
  bool is_left_out = false;
};
// The objects that make up each partition's log, oldest first. A reader leaves out the batches that an earlier object has
// brought. Invariant: no list is empty.
using StoredLogs = std::map<std::int32_t, std::vector<StoredObject>>;
Outcome<StoredLogs> list_stored_logs(bucket::Bucket& bucket, const TopicFolder& folder);

}  // namespace kontiki::backup
