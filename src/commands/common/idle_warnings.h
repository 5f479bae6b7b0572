// The warning of all commands that take settings: a setting will have no effect. One thread.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/settings.h"

#include <string>

namespace kontiki::commands {

// Call it when the cluster has accepted `changes` for the topic or group. It prints to standard error, and never fails.
void warn_of_idle_settings(Io& io, Session& session, kafka_client::SettingsOf kind, const std::string& name,
                           const kafka_client::SettingChanges& changes);

}  // namespace kontiki::commands
