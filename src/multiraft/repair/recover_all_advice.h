// The sentences that name `kontiki recover` for a log with several replicas. A pure function.
#pragma once

#include <string>

namespace kontiki::multiraft {

// `command` names the folders of all brokers.
inline std::string recover_all_advice(const std::string& command) {
  return "To go on, stop all brokers. `" + command +
         "`, with the data folder of every broker, then shows what is lost, and --yes goes on without it. For "
         "folders on several machines, see docs/run/disaster-recovery.md.";
}

}  // namespace kontiki::multiraft
