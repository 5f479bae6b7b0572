// Asks the cluster for the facts of a metadata::RemovalPreview. It blocks the command's thread.
#pragma once

#include "client/connection/routes.h"
#include "client/requests/settings.h"
#include "metadata/removal_preview.h"

#include <string>

namespace kontiki::client {

Outcome<metadata::Removal> preview_removal(Routes& routes, const std::string& topic,
                                           const SettingChanges& changes);

}  // namespace kontiki::client
