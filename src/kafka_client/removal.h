// Asks the cluster for the facts of a metadata::RemovalPreview. Arguments outlive the Task.
#pragma once

#include "kafka_client/settings.h"
#include "metadata/settings/removal_preview.h"

#include <string>

namespace kontiki::kafka_client {

// The counts are -1 if a partition has no leader.
Task<metadata::Removal> preview_removal(Client& client, const std::string& name,
                                        const SettingChanges& changes);

}  // namespace kontiki::kafka_client
