// Asks the cluster for the facts of a metadata::RemovalPreview. Arguments outlive the Task.
#pragma once

#include "metadata/removal_preview.h"
#include "remote/settings.h"

#include <string>

namespace kontiki::remote {

// The counts are -1 if a partition has no leader.
Task<metadata::Removal> preview_removal(Client& client, const std::string& name,
                                        const SettingChanges& changes);

}  // namespace kontiki::remote
