// The body of the request that makes a v2 consumer.
#pragma once

#include "gateway/messages/consumer.h"

#include <string>

namespace kontiki::gateway {

// The group is the call's first argument.
Outcome<Consumer::Settings> consumer_settings(Call& call, const json::value& body);
// A random one if the body has none.
std::string consumer_name(const json::value& body);

}  // namespace kontiki::gateway
