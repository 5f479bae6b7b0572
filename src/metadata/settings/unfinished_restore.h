// The topic settings by which brokers and commands know a restore that has not ended. Pure. See docs/design/backup.md.
#pragma once

#include "metadata/types.h"

#include <string>
#include <string_view>

namespace kontiki::metadata {

// While its records are loaded, a topic accepts every one of them unchanged and deletes none.
const Configs& loading_configs();
bool has_loading_settings(const Configs& configs);

// From the end of the loading until the end of the restore, one topic has a mark. That is a huge value of this setting, which
// has no effect.
inline constexpr const char* kRestoreMarkSetting = "flush.ms";
bool has_restore_mark(const Configs& configs);

// The sentences that refuse to treat a topic with the loading settings as a queue.
std::string unfinished_restore_refusal(std::string_view topic);

}  // namespace kontiki::metadata
