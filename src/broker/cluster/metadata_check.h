// The check before a final refusal of a login, a right or a topic. A broker that starts, was paused or is cut off has an old
// copy of the metadata, and clients do not repeat a request after such a refusal. See docs/design/security.md.
#pragma once

#include "broker/shard/fresh_metadata.h"

namespace kontiki::broker {

// False on the only voter of the metadata. For requests that an open shard has read.
bool may_lack_metadata(const ShardContext& shard);

// `done` learns whether the shard now has all changes from before this call. It runs on `home` in a task of its own, unless
// the shard has stopped. A broker that is up to date writes nothing for it, so strangers may cause it.
void check_metadata(ShardContext& home, FreshMetadata::Done done);

}  // namespace kontiki::broker
