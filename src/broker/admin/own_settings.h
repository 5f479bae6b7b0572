// Kontiki's own settings: those that Kafka does not have. Many Kafka tools change one setting by sending all that they
// know, and resetting the rest. Such a request leaves Kontiki's own settings alone. Pure functions; values.
#pragma once

#include "broker/admin/config_change.h"
#include "metadata/types.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::broker {

enum class EditKind : std::uint8_t {
  kReplacement,  // AlterConfigs: the request resets the settings that it does not name
  kOfTool,       // IncrementalAlterConfigs, in which a tool may have written out a replacement
  kExact,  // IncrementalAlterConfigs of Kontiki's commands or gateway, which send only what a user named
};

struct MeantChanges {
  std::vector<ConfigChange> changes = {};
  std::vector<std::string> spared = {};  // these settings stay, although the request would reset them
};

// The single changes that a request stands for. `stored`: the settings of the topic, group or broker.
MeantChanges as_meant(std::int8_t resource_type, const metadata::Configs& stored,
                      std::vector<ConfigChange> asked, EditKind kind);

// A tool that copies all settings of a topic names more than a topic can store. This takes the values out of `set` that
// the topic has anyway. A short request stays as it is, because tools expect to find each value that they have set.
void drop_copied_defaults(const metadata::Configs& stored, metadata::Configs& set);

}  // namespace kontiki::broker
