// The warnings of `mirror check` about settings and groups that work otherwise here than at the source.
#pragma once

#include "kafka_client/groups.h"
#include "mirror/checklist.h"
#include "mirror/keepers/group_survey.h"

#include <string>
#include <vector>

namespace kontiki::mirror {

// Names each setting of a copy that Kafka obeys and this cluster does not. Pure.
void warn_of_ignored_settings(const std::string& topic, const metadata::Configs& settings, Checklist& into);
// Warns of the settings that the source stores for its groups, and that have no effect here.
Task<> warn_of_ignored_group_settings(Client& source, Checklist& into);
// Names the source's groups that use group.protocol=streams. In the check of some topics, only those with offsets in them.
// Pure.
void warn_of_streams_groups(const std::vector<kafka_client::Group>& groups, const GroupSurvey& survey,
                            bool is_whole_mirror, Checklist& into);

}  // namespace kontiki::mirror
