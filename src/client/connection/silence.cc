#include "client/connection/silence.h"

#include <fmt/format.h>

namespace kontiki::client {

void Silence::lasts() {
  if (is_over_ || std::chrono::steady_clock::now() - began_ < kReachTimeout) return;
  is_over_ = true;
  const std::string closed = client_.out_of_reach();
  if (!closed.empty()) fmt::print(err_, "kontiki: still waiting: {}\n", closed);
}

}  // namespace kontiki::client
