// `kontiki cluster spread` and `kontiki cluster remove`, for brokers that come and go.
#pragma once

#include "client/terminal/shared.h"

namespace kontiki::client {

void add_cluster_changes(Syntax cluster);

}  // namespace kontiki::client
