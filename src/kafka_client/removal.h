// The questions to a cluster before records or topics are removed. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/settings.h"
#include "metadata/settings/removal_preview.h"

#include <string>
#include <vector>

namespace kontiki::kafka_client {

// The counts are -1 if a partition has no leader.
Task<metadata::Removal> preview_removal(Client& client, const std::string& name,
                                        const SettingChanges& changes);

// Fails unless the user may delete each of the topics.
Task<> check_may_delete(Client& client, const std::vector<std::string>& topics);

}  // namespace kontiki::kafka_client
