// These functions tell a mirror about the batches of a copied queue. Arguments outlive the Task.
#pragma once

#include "mirror/trouble.h"

#include <string>

namespace kontiki::mirror {

bool has_rule_of_batches(const SettingValues& settings);
// A queue keeps its batches after the end of its rule. Requires a cluster of level 11.
Task<bool> knows_a_batch(Client& source, const TopicPartition& queue);

// A cluster below level 11 would run all followers at once, so it stops the copy with this. No other stop has that state.
Trouble batches_need_level();
std::string late_members_text(const std::string& queue);

}  // namespace kontiki::mirror
