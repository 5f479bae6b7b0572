// These functions tell a mirror about the batches of a copied queue. Arguments outlive the Task.
#pragma once

#include "mirror/imports.h"

#include <string>

namespace kontiki::mirror {

bool has_rule_of_batches(const SettingValues& settings);
// A queue keeps its batches after the end of its rule. Requires Kontiki.
Task<bool> knows_a_batch(Client& source, const TopicPartition& queue);

std::string late_members_text(const std::string& queue);

}  // namespace kontiki::mirror
