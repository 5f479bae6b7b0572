// The checks that keep a restore from showing messages to users whom the ACLs have kept out. Both come before any message is
// loaded, and block the command's thread.
#pragma once

#include "backup/files/shared.h"
#include "backup/restoring/restore_plan.h"

#include <vector>

namespace kontiki::backup {

// Fails if the backup has ACLs, and the brokers store none or do not show theirs to this user.
Outcome<void> check_rules_fit(Session& session, const Manifest& manifest);

// For --as: each copy gets the rules that deny something on its original. Those are the cluster's, or else `saved_rules` if
// this user may not list them. The plan gets their number. A dry run only tells of them.
Outcome<void> deny_copies_like_originals(Io& io, Session& session, RestorePlan& plan,
                                         const std::vector<kafka_client::AccessRule>& saved_rules,
                                         bool is_dry_run);

}  // namespace kontiki::backup
