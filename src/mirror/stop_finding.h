// The finding of `cluster health` for the mirrors that do not copy. It names no topic, since its reader may not see each. Pure.
#pragma once

#include "mirror/imports.h"
#include "model/finding.h"

#include <vector>

namespace kontiki::mirror {

// At most one, by the progress of this broker's puller.
std::vector<Finding> stop_findings(NodeId broker, const std::vector<MirrorProgress>& mirrors);

}  // namespace kontiki::mirror
