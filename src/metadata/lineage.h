// The id that `kontiki recover` gives a cluster shows which cluster it was before, so a mirror knows its source again. Pure.
// Format: docs/format/recovery.md.
#pragma once

#include "base/uuid.h"

#include <string_view>

namespace kontiki::metadata {

Uuid recovered_cluster_id(const Uuid& former, const Uuid& plan);
// Whether one or more recoveries lead from the id `former` to `id`. Both are texts as any cluster tells them.
bool is_recovered_from(std::string_view id, std::string_view former);

}  // namespace kontiki::metadata
