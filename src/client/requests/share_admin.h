// Administrative requests about share groups. They block the command's thread.
#pragma once

#include "client/connection/routes.h"
#include "client/requests/group_admin.h"
#include "client/terminal/shared.h"

#include <string>
#include <vector>

namespace kontiki::client {

// kRefused, with the remedy, if the cluster does not offer share groups.
Outcome<void> require_share_groups(Routes& routes);

// kNotFound if there is no share group of this name.
Outcome<GroupInfo> describe_share_group(Routes& routes, const std::string& group);
// The first unfinished offset of each partition that the group has read, and the number of unfinished records.
Outcome<std::vector<GroupOffset>> share_offsets(Routes& routes, const std::string& group);
// Creates the group if necessary. The group must have no members.
Outcome<void> set_share_offsets(Routes& routes, const std::string& group,
                                const std::vector<GroupOffset>& offsets);

}  // namespace kontiki::client
