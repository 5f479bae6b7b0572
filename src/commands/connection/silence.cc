#include "commands/connection/silence.h"

#include "cli/notice.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::commands {

void Silence::lasts() {
  if (const std::string refusal = refused_login_();
      !refusal.empty() && !std::exchange(has_named_login_, true))
    cli::print_notice(err_, "kontiki: the cluster refuses the login now; still trying: {}\n", refusal);
  if (is_over_ || std::chrono::steady_clock::now() - began_ < kReachTimeout) return;
  is_over_ = true;
  const std::string closed = out_of_reach_();
  if (!closed.empty()) cli::print_notice(err_, "kontiki: still waiting: {}\n", closed);
}

}  // namespace kontiki::commands
