// Profiles are client files with names, in ~/.config/kontiki/profiles. They choose the cluster that a command talks to.
#pragma once

#include "commands/terminal/shared.h"

#include <string>
#include <vector>

namespace kontiki::commands {

Outcome<std::vector<std::string>> profile_names();  // sorted
Outcome<ClientConfig> read_profile(const std::string& name);
Outcome<void> write_profile(const std::string& name, const ClientConfig& config);
Outcome<void> remove_profile(const std::string& name);

// The profile for commands that name no cluster. Empty: none.
Outcome<std::string> default_profile();
Outcome<void> set_default_profile(const std::string& name);

// The flags that name a cluster. Empty: not given.
struct ClusterChoice {
  std::string brokers;
  std::string file;
  std::string profile;
};
// Flags come first, then the environment, then the default profile. --brokers turns the default profile off, so that its
// password never goes to another cluster.
Outcome<ClientConfig> choose_cluster(ClusterChoice flags);

}  // namespace kontiki::commands
