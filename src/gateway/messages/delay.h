// The parameter `delay` of the routes that send messages.
#pragma once

#include "gateway/calls/call.h"
#include "model/record_headers.h"

#include <string>
#include <vector>

namespace kontiki::gateway {

struct Delay {
  std::string ms = {};                        // digits; empty: the request has no delay
  std::vector<RecordHeader> headers() const;  // they point into this Delay
  void add_to(NewRecord& record) const;
};

Outcome<Delay> delay_in(const std::string& text);  // such as "10m"
// Refuses a delay for a topic that would deliver the messages at once.
Task<Delay> delay_of(Call& call, const std::string& topic);

}  // namespace kontiki::gateway
